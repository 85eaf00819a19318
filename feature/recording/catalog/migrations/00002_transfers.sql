-- +goose Up
ALTER TABLE rec_entry ADD COLUMN author TEXT NOT NULL DEFAULT ''; -- the account that encrypted `sealed`; empty: the owner
-- A legal hold on a former owner still covers a recording.
CREATE TABLE rec_former_owner (
  directory TEXT NOT NULL,
  account   TEXT NOT NULL,
  PRIMARY KEY (directory, account)
);

-- +goose Down
DROP TABLE rec_former_owner;
ALTER TABLE rec_entry DROP COLUMN author;
