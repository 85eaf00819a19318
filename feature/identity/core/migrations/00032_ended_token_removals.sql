-- +goose Up
-- The accounts that a SCIM token has disabled since it lost its issuer.
ALTER TABLE id_directory ADD COLUMN token_removals BIGINT NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE id_directory DROP COLUMN token_removals;
