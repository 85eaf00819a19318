-- +goose Up
ALTER TABLE door ADD COLUMN history TEXT NOT NULL DEFAULT ''; -- hidden: joiners do not get the earlier chat

-- +goose Down
ALTER TABLE door DROP COLUMN history;
