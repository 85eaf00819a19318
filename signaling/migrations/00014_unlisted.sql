-- +goose Up
-- The room is omitted from its owner's list of rooms.
ALTER TABLE room_access ADD COLUMN unlisted BOOLEAN NOT NULL DEFAULT FALSE;

-- +goose Down
ALTER TABLE room_access DROP COLUMN unlisted;
