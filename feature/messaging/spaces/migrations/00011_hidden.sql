-- +goose Up
ALTER TABLE msg_member ADD COLUMN hidden_until BIGINT NOT NULL DEFAULT 0; -- a sequence number

-- +goose Down
ALTER TABLE msg_member DROP COLUMN hidden_until;
