-- +goose Up
CREATE TABLE kr_candidate ( -- public keys of the services that run beside an instance of the KMS
  org     TEXT   NOT NULL,
  name    TEXT   NOT NULL,
  service TEXT   NOT NULL,
  public  BYTEA  NOT NULL,
  seen    BIGINT NOT NULL,
  PRIMARY KEY (org, name)
);
CREATE TABLE kr_provider ( -- DLP providers
  org      TEXT NOT NULL,
  name     TEXT NOT NULL,
  id       TEXT NOT NULL, -- random; the second officer approves it
  settings TEXT NOT NULL, -- JSON
  asked    TEXT NOT NULL,
  agreed   TEXT NOT NULL, -- empty: not approved
  PRIMARY KEY (org, name)
);

-- +goose Down
DROP TABLE kr_provider;
DROP TABLE kr_candidate;
