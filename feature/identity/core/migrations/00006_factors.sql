-- +goose Up
CREATE TABLE id_factor (
  id           TEXT   NOT NULL PRIMARY KEY, -- of a passkey: a hash of its credential ID
  account      TEXT   NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  kind         TEXT   NOT NULL, -- totp, passkey
  name         TEXT   NOT NULL,
  created      BIGINT NOT NULL,
  used         BIGINT NOT NULL, -- 0: never
  data         TEXT   NOT NULL, -- the encrypted TOTP key, or the passkey's credential in JSON
  last_step    BIGINT NOT NULL, -- time step of the last accepted TOTP code
  failures     BIGINT NOT NULL, -- wrong TOTP codes since then
  failed       BIGINT NOT NULL, -- time of the latest
  locked_until BIGINT NOT NULL
);
CREATE INDEX id_factor_account ON id_factor (account);
CREATE TABLE id_recovery_code (
  account TEXT NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  hash    TEXT NOT NULL,
  PRIMARY KEY (account, hash)
);
CREATE TABLE id_factor_policy (
  organisation TEXT NOT NULL PRIMARY KEY REFERENCES id_organisation (domain) ON DELETE CASCADE,
  required     TEXT NOT NULL -- none, administrators, everyone
);
CREATE TABLE id_device_assurance ( -- without a row: a single factor, at the device's creation
  device       TEXT    NOT NULL PRIMARY KEY REFERENCES id_device (id) ON DELETE CASCADE,
  multi_factor BOOLEAN NOT NULL,
  confirmed    BIGINT  NOT NULL -- time of the sign-in or of the last reauthentication
);

-- +goose Down
DROP TABLE id_device_assurance;
DROP TABLE id_factor_policy;
DROP TABLE id_recovery_code;
DROP TABLE id_factor;
