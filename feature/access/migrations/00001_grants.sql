-- +goose Up
CREATE TABLE access_grant (
  id          TEXT   NOT NULL PRIMARY KEY,
  kind        TEXT   NOT NULL,
  account     TEXT   NOT NULL, -- of the issuer; empty for a token
  device      TEXT   NOT NULL,
  parent      TEXT   NOT NULL, -- ID of a grant, or empty
  issuer_name TEXT   NOT NULL,
  issued      BIGINT NOT NULL, -- when the account authenticated or received it, in milliseconds since 1970
  binding     BIGINT NOT NULL, -- see package grant
  subject     TEXT   NOT NULL,
  scope       TEXT   NOT NULL,
  created     BIGINT NOT NULL, -- microseconds since 1970
  expires     BIGINT NOT NULL, -- 0: never
  revoked     BIGINT NOT NULL, -- 0: not revoked
  revision    BIGINT NOT NULL  -- of its last revocation or transfer; 0: none
);
CREATE INDEX access_grant_issuer ON access_grant (account, parent, kind);
CREATE INDEX access_grant_parent ON access_grant (parent);
CREATE INDEX access_grant_scope ON access_grant (scope);
CREATE INDEX access_grant_kind ON access_grant (kind, created);
CREATE INDEX access_grant_created ON access_grant (created);
CREATE INDEX access_grant_revision ON access_grant (revision);

-- At most one row, which every node polls.
CREATE TABLE access_revision (
  id       BIGINT NOT NULL PRIMARY KEY,
  revision BIGINT NOT NULL
);

-- +goose Down
DROP TABLE access_revision;
DROP TABLE access_grant;
