-- +goose Up
ALTER TABLE kr_source ADD COLUMN device TEXT NOT NULL DEFAULT ''; -- that set the secret; empty: unknown
ALTER TABLE kr_source ADD COLUMN issued BIGINT NOT NULL DEFAULT 0; -- when the secret was set; 0: see created
-- A source that has posted since its owner was enabled again keeps working.
UPDATE kr_source SET issued = used WHERE issued = 0;

-- +goose Down
ALTER TABLE kr_source DROP COLUMN issued;
ALTER TABLE kr_source DROP COLUMN device;
