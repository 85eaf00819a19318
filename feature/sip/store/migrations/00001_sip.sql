-- +goose Up
CREATE TABLE sip_state (
  id        BIGINT NOT NULL PRIMARY KEY, -- always 1
  revision  BIGINT NOT NULL,             -- incremented by every change of sip_settings
  key_check BYTEA  NOT NULL              -- an empty plaintext, encrypted under the secrets key
);

CREATE TABLE sip_settings (
  kind   TEXT  NOT NULL, -- trunk, route, account, policy or block
  name   TEXT  NOT NULL,
  body   TEXT  NOT NULL, -- JSON, without secrets
  secret BYTEA NOT NULL, -- AES-256-GCM, bound to the other three columns
  PRIMARY KEY (kind, name)
);

CREATE TABLE sip_cdrs (
  id         TEXT   NOT NULL PRIMARY KEY,
  started_at BIGINT NOT NULL, -- microseconds since 1970
  direction  TEXT   NOT NULL,
  trunk      TEXT   NOT NULL,
  room       TEXT   NOT NULL,
  caller     TEXT   NOT NULL,
  callee     TEXT   NOT NULL,
  body       TEXT   NOT NULL  -- JSON
);
CREATE INDEX sip_cdrs_started ON sip_cdrs (started_at, id);

CREATE TABLE sip_attempts (
  id           TEXT   NOT NULL PRIMARY KEY,
  started_at   BIGINT NOT NULL,
  requester    TEXT   NOT NULL,
  room         TEXT   NOT NULL,
  number       TEXT   NOT NULL,
  state        TEXT   NOT NULL,
  renewed_at   BIGINT NOT NULL, -- when the gateway last reported the call as active
  bill_seconds BIGINT NOT NULL,
  pardoned     BIGINT NOT NULL  -- 1 after an administrator has deleted a block that covered it
);
CREATE INDEX sip_attempts_started ON sip_attempts (started_at);

-- +goose Down
DROP TABLE sip_attempts;
DROP TABLE sip_cdrs;
DROP TABLE sip_settings;
DROP TABLE sip_state;
