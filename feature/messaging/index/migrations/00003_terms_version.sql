-- +goose Up
-- Each write replaces the row, so that of an earlier release resets the version.
ALTER TABLE msg_index_block ADD COLUMN terms_version BIGINT NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE msg_index_block DROP COLUMN terms_version;
