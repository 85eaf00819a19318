-- +goose Up
CREATE TABLE sip_leases (
  owner      TEXT   NOT NULL PRIMARY KEY, -- one process of a gateway
  renewed_at BIGINT NOT NULL,             -- microseconds since 1970, by the owner's clock
  state      TEXT   NOT NULL              -- ready, busy or released
);

CREATE TABLE sip_checkpoints (
  id    TEXT  NOT NULL PRIMARY KEY, -- of the call and its CDR
  owner TEXT  NOT NULL,
  body  BYTEA NOT NULL              -- AES-256-GCM, bound to id
);
CREATE INDEX sip_checkpoints_owner ON sip_checkpoints (owner);

-- +goose Down
DROP TABLE sip_checkpoints;
DROP TABLE sip_leases;
