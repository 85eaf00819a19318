-- +goose Up
ALTER TABLE sip_checkpoints ADD COLUMN emergency BOOLEAN NOT NULL DEFAULT FALSE;

-- +goose Down
ALTER TABLE sip_checkpoints DROP COLUMN emergency;
