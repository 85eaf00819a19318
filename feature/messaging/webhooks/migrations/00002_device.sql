-- +goose Up
ALTER TABLE msg_webhook ADD COLUMN device TEXT NOT NULL DEFAULT ''; -- that registered it; empty: unknown

-- +goose Down
ALTER TABLE msg_webhook DROP COLUMN device;
