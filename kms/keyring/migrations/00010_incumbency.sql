-- +goose Up
ALTER TABLE kr_resource ADD COLUMN incumbency TEXT NOT NULL DEFAULT ''; -- see membership.Election
CREATE INDEX kr_leaver_resource ON kr_leaver (resource);

-- +goose Down
DROP INDEX kr_leaver_resource;
ALTER TABLE kr_resource DROP COLUMN incumbency;
