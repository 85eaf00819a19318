-- +goose Up
-- The allowed senders of a mail source, separated by spaces. The digest of such a source starts with "mail:".
ALTER TABLE kr_source ADD COLUMN senders TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE kr_source DROP COLUMN senders;
