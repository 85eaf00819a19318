-- +goose Up
CREATE TABLE id_directory (
  id           TEXT   NOT NULL PRIMARY KEY,
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain) ON DELETE CASCADE,
  settings     TEXT   NOT NULL, -- JSON, without the bind password
  sso_provider TEXT   NOT NULL, -- as in settings
  secret       TEXT   NOT NULL, -- the wrapped bind password, or the hash of the SCIM token
  created      BIGINT NOT NULL,
  last_success BIGINT NOT NULL,
  next_sync    BIGINT NOT NULL, -- 0: not scheduled
  lease        TEXT   NOT NULL, -- ID of the run in progress
  lease_until  BIGINT NOT NULL,
  last_sync    TEXT   NOT NULL, -- JSON report, or empty
  last_dry_run TEXT   NOT NULL
);
CREATE TABLE id_directory_user (
  account     TEXT    NOT NULL PRIMARY KEY REFERENCES id_account (id) ON DELETE CASCADE,
  directory   TEXT    NOT NULL REFERENCES id_directory (id) ON DELETE CASCADE,
  external_id TEXT    NOT NULL,
  user_name   TEXT    NOT NULL, -- in lower case
  status      TEXT    NOT NULL, -- in the directory: active, disabled, removed
  suspended   BOOLEAN NOT NULL, -- the directory disabled the account, and so may enable it
  linkable    BOOLEAN NOT NULL, -- a first single sign-on may be linked to the account
  attributes  TEXT    NOT NULL, -- SCIM resource, or empty
  created     BIGINT  NOT NULL,
  modified    BIGINT  NOT NULL
);
CREATE INDEX id_directory_user_order ON id_directory_user (directory, created, account);
CREATE INDEX id_directory_user_external ON id_directory_user (directory, external_id);
CREATE INDEX id_directory_user_name ON id_directory_user (directory, user_name);
CREATE TABLE id_directory_group (
  group_id    TEXT   NOT NULL PRIMARY KEY REFERENCES id_group (id) ON DELETE CASCADE,
  directory   TEXT   NOT NULL REFERENCES id_directory (id) ON DELETE CASCADE,
  external_id TEXT   NOT NULL,
  name        TEXT   NOT NULL, -- as in the directory
  created     BIGINT NOT NULL,
  modified    BIGINT NOT NULL
);
CREATE INDEX id_directory_group_order ON id_directory_group (directory, created, group_id);
CREATE TABLE id_user_import (
  id           TEXT   NOT NULL PRIMARY KEY,
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain) ON DELETE CASCADE,
  actor        TEXT   NOT NULL,
  expires      BIGINT NOT NULL,
  report       TEXT   NOT NULL -- JSON, once applied
);
CREATE TABLE id_user_import_chunk (
  import_id TEXT   NOT NULL REFERENCES id_user_import (id) ON DELETE CASCADE,
  number    BIGINT NOT NULL,
  data      TEXT   NOT NULL, -- base64
  PRIMARY KEY (import_id, number)
);
CREATE TABLE id_user_import_code (
  import_id TEXT NOT NULL REFERENCES id_user_import (id) ON DELETE CASCADE,
  email     TEXT NOT NULL,
  code      TEXT NOT NULL, -- ID in id_code
  PRIMARY KEY (import_id, email)
);

-- +goose Down
DROP TABLE id_user_import_code;
DROP TABLE id_user_import_chunk;
DROP TABLE id_user_import;
DROP TABLE id_directory_group;
DROP TABLE id_directory_user;
DROP TABLE id_directory;
