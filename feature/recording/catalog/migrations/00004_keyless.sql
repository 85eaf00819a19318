-- +goose Up
-- The title and the post of a recording without a file key. Its rows in rec_share have its ID as
-- their entry.
CREATE TABLE rec_keyless (
  recording TEXT NOT NULL PRIMARY KEY,
  title     TEXT NOT NULL DEFAULT '',
  space     TEXT NOT NULL DEFAULT '', -- empty: not posted
  message   TEXT NOT NULL DEFAULT ''
);

-- +goose Down
DROP TABLE rec_keyless;
