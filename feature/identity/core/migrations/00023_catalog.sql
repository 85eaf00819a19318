-- +goose Up
-- listing is empty (the default), 'listed', 'unlisted' (by the owner) or 'withheld' (by an administrator).
ALTER TABLE id_bot ADD COLUMN description TEXT NOT NULL DEFAULT '';
ALTER TABLE id_bot ADD COLUMN listing TEXT NOT NULL DEFAULT '';
ALTER TABLE id_integration ADD COLUMN description TEXT NOT NULL DEFAULT '';
ALTER TABLE id_integration ADD COLUMN listing TEXT NOT NULL DEFAULT '';

-- +goose Down
ALTER TABLE id_integration DROP COLUMN listing;
ALTER TABLE id_integration DROP COLUMN description;
ALTER TABLE id_bot DROP COLUMN listing;
ALTER TABLE id_bot DROP COLUMN description;
