-- +goose Up
ALTER TABLE kr_resource ADD COLUMN is_open BOOLEAN NOT NULL DEFAULT FALSE;

-- +goose Down
ALTER TABLE kr_resource DROP COLUMN is_open;
