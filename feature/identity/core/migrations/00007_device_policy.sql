-- +goose Up
CREATE TABLE id_organisation_feature (
  subject TEXT    NOT NULL REFERENCES id_organisation (domain) ON DELETE CASCADE,
  feature TEXT    NOT NULL,
  enabled BOOLEAN NOT NULL,
  PRIMARY KEY (subject, feature)
);
CREATE TABLE id_group_feature (
  subject TEXT    NOT NULL REFERENCES id_group (id) ON DELETE CASCADE,
  feature TEXT    NOT NULL,
  enabled BOOLEAN NOT NULL,
  PRIMARY KEY (subject, feature)
);
CREATE TABLE id_account_feature (
  subject TEXT    NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  feature TEXT    NOT NULL,
  enabled BOOLEAN NOT NULL,
  PRIMARY KEY (subject, feature)
);
-- A wipe outlives its account and its device, so it copies what identifies them.
CREATE TABLE id_wipe (
  number       BIGINT NOT NULL PRIMARY KEY,
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain) ON DELETE CASCADE,
  account      TEXT   NOT NULL,
  email        TEXT   NOT NULL,
  device       TEXT   NOT NULL UNIQUE,
  device_name  TEXT   NOT NULL,
  thumbprint   TEXT   NOT NULL,
  requester    TEXT   NOT NULL,
  requested    BIGINT NOT NULL,
  completed    BIGINT NOT NULL -- 0: pending
);
CREATE INDEX id_wipe_organisation ON id_wipe (organisation, number);
CREATE INDEX id_wipe_thumbprint ON id_wipe (thumbprint);
-- Covers a substring search, which reads every account of the organisation.
CREATE INDEX id_account_search ON id_account (organisation, email, lower(name), state, roles, id);

-- +goose Down
DROP INDEX id_account_search;
DROP TABLE id_wipe;
DROP TABLE id_account_feature;
DROP TABLE id_group_feature;
DROP TABLE id_organisation_feature;
