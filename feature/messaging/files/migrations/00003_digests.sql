-- +goose Up
-- The SHA-256 of the blob in hex, against which backups are checked. Scheduled backups fill in empty ones.
ALTER TABLE msg_chunk ADD COLUMN digest TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE msg_chunk DROP COLUMN digest;
