-- +goose Up
CREATE TABLE id_organisation (
  domain  TEXT   NOT NULL PRIMARY KEY,
  name    TEXT   NOT NULL,
  created BIGINT NOT NULL,
  claim   TEXT   NOT NULL, -- what the code for the first account is derived from; empty: it was used
  policy  TEXT   NOT NULL  -- JSON
);
CREATE TABLE id_mail (
  domain       TEXT NOT NULL PRIMARY KEY, -- * is every other one
  organisation TEXT NOT NULL REFERENCES id_organisation (domain)
);
CREATE TABLE id_account (
  id           TEXT   NOT NULL PRIMARY KEY,
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain),
  email        TEXT   NOT NULL UNIQUE, -- in lower case
  name         TEXT   NOT NULL,
  roles        TEXT   NOT NULL, -- names, with a space before and after each
  state        TEXT   NOT NULL, -- active, disabled
  created      BIGINT NOT NULL,
  seen         BIGINT NOT NULL
);
CREATE INDEX id_account_organisation ON id_account (organisation, email);
CREATE TABLE id_password (
  account TEXT   NOT NULL PRIMARY KEY REFERENCES id_account (id),
  hash    TEXT   NOT NULL,
  changed BIGINT NOT NULL
);
CREATE TABLE id_device (
  id         TEXT   NOT NULL PRIMARY KEY,
  account    TEXT   NOT NULL REFERENCES id_account (id),
  proof      TEXT   NOT NULL, -- thumbprint of its key
  name       TEXT   NOT NULL,
  created    BIGINT NOT NULL,
  seen       BIGINT NOT NULL,
  ends       BIGINT NOT NULL, -- when its owner has to sign in again
  generation BIGINT NOT NULL, -- of its refresh token
  rotated    BIGINT NOT NULL, -- when that was made
  closed     BIGINT NOT NULL  -- when it was signed out; 0: it is not
);
CREATE INDEX id_device_account ON id_device (account, closed);
CREATE TABLE id_code (
  id           TEXT   NOT NULL PRIMARY KEY,
  kind         TEXT   NOT NULL, -- invitation, reset
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain),
  email        TEXT   NOT NULL,
  roles        TEXT   NOT NULL,
  expires      BIGINT NOT NULL
);
CREATE INDEX id_code_email ON id_code (email, kind);
CREATE TABLE id_notice (
  number  BIGINT NOT NULL PRIMARY KEY,
  account TEXT   NOT NULL,
  device  TEXT   NOT NULL, -- empty: a policy or a key has changed
  until   BIGINT NOT NULL
);
CREATE TABLE id_audit (
  number       BIGINT NOT NULL PRIMARY KEY,
  organisation TEXT   NOT NULL,
  at           BIGINT NOT NULL,
  event        TEXT   NOT NULL,
  outcome      TEXT   NOT NULL,
  reason       TEXT   NOT NULL,
  actor        TEXT   NOT NULL,
  device       TEXT   NOT NULL,
  object       TEXT   NOT NULL
);
CREATE INDEX id_audit_organisation ON id_audit (organisation, number);
CREATE TABLE id_counter (
  name TEXT   NOT NULL PRIMARY KEY,
  last BIGINT NOT NULL
);

-- +goose Down
DROP TABLE id_counter;
DROP TABLE id_audit;
DROP TABLE id_notice;
DROP TABLE id_code;
DROP TABLE id_device;
DROP TABLE id_password;
DROP TABLE id_account;
DROP TABLE id_mail;
DROP TABLE id_organisation;
