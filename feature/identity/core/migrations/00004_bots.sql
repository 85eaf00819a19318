-- +goose Up
CREATE TABLE id_bot (
  account    TEXT NOT NULL PRIMARY KEY REFERENCES id_account (id) ON DELETE CASCADE,
  owner      TEXT NOT NULL, -- may have been deleted
  thumbprint TEXT NOT NULL
);
CREATE INDEX id_bot_owner ON id_bot (owner);
CREATE TABLE id_integration (
  id           TEXT    NOT NULL PRIMARY KEY,
  organisation TEXT    NOT NULL REFERENCES id_organisation (domain) ON DELETE CASCADE,
  name         TEXT    NOT NULL,
  owner        TEXT    NOT NULL, -- may have been deleted
  allowed      BOOLEAN NOT NULL,
  created      BIGINT  NOT NULL
);
CREATE INDEX id_integration_organisation ON id_integration (organisation, id);
CREATE TABLE id_approval (
  id          TEXT   NOT NULL PRIMARY KEY,
  integration TEXT   NOT NULL REFERENCES id_integration (id) ON DELETE CASCADE,
  account     TEXT   NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  thumbprint  TEXT   NOT NULL,
  created     BIGINT NOT NULL,
  UNIQUE (account, thumbprint)
);
CREATE INDEX id_approval_integration ON id_approval (integration, id);
CREATE TABLE id_bot_policy (
  organisation TEXT    NOT NULL PRIMARY KEY REFERENCES id_organisation (domain) ON DELETE CASCADE,
  allow_new    BOOLEAN NOT NULL
);

-- +goose Down
DROP TABLE id_bot_policy;
DROP TABLE id_approval;
DROP TABLE id_integration;
DROP TABLE id_bot;
