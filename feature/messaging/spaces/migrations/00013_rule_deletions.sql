-- +goose Up
ALTER TABLE msg_message ADD COLUMN deleted_by_rule BOOLEAN NOT NULL DEFAULT FALSE; -- of data loss prevention

-- +goose Down
ALTER TABLE msg_message DROP COLUMN deleted_by_rule;
