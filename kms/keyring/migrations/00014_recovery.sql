-- +goose Up
-- The first start after the latest restore from a backup.
CREATE TABLE kr_restore (
  org TEXT   NOT NULL PRIMARY KEY,
  at  BIGINT NOT NULL
);
-- The latest confirmation of a resource's members.
CREATE TABLE kr_recovery (
  resource  TEXT   NOT NULL PRIMARY KEY REFERENCES kr_resource (id),
  actor     TEXT   NOT NULL,
  at        BIGINT NOT NULL,
  recreated BIGINT NOT NULL -- when the lost resource was created again; 0: it was not lost
);

-- +goose Down
DROP TABLE kr_recovery;
DROP TABLE kr_restore;
