-- +goose Up
CREATE TABLE id_device_policy (
  organisation TEXT   NOT NULL PRIMARY KEY REFERENCES id_organisation (domain) ON DELETE CASCADE,
  lock_seconds BIGINT NOT NULL,
  unmanaged    TEXT   NOT NULL -- allow, restrict, block
);
CREATE TABLE id_enrollment_token (
  id           TEXT   NOT NULL PRIMARY KEY,
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain) ON DELETE CASCADE,
  name         TEXT   NOT NULL,
  digest       TEXT   NOT NULL UNIQUE,
  created      BIGINT NOT NULL
);
-- A key enrolls before it signs in, so this does not refer to id_device.
CREATE TABLE id_enrollment (
  thumbprint TEXT   NOT NULL PRIMARY KEY,
  token      TEXT   NOT NULL REFERENCES id_enrollment_token (id) ON DELETE CASCADE,
  enrolled   BIGINT NOT NULL
);
CREATE INDEX id_enrollment_by_token ON id_enrollment (token);
CREATE TABLE id_device_lock (
  device   TEXT   NOT NULL PRIMARY KEY REFERENCES id_device (id) ON DELETE CASCADE,
  digest   TEXT   NOT NULL, -- of the PIN verifier
  secret   TEXT   NOT NULL, -- wrapped
  failures BIGINT NOT NULL  -- since the last correct PIN
);

-- +goose Down
DROP TABLE id_device_lock;
DROP TABLE id_enrollment;
DROP TABLE id_enrollment_token;
DROP TABLE id_device_policy;
