-- +goose Up
ALTER TABLE msg_space ADD COLUMN incumbency TEXT NOT NULL DEFAULT ''; -- see membership.Election

-- +goose Down
ALTER TABLE msg_space DROP COLUMN incumbency;
