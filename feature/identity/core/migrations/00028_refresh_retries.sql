-- +goose Up
-- The generations of the refresh token that was last repeated late, and of the one that this returned.
ALTER TABLE id_device ADD COLUMN retried_from BIGINT NOT NULL DEFAULT 0;
ALTER TABLE id_device ADD COLUMN retried_to BIGINT NOT NULL DEFAULT -1;

-- +goose Down
ALTER TABLE id_device DROP COLUMN retried_to;
ALTER TABLE id_device DROP COLUMN retried_from;
