-- +goose Up
-- The only type of service that gets the keys. Empty: the resource is not reserved.
ALTER TABLE kr_resource ADD COLUMN reserved_for TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE kr_resource DROP COLUMN reserved_for;
