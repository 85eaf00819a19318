-- +goose Up
CREATE INDEX id_account_name ON id_account (lower(name), organisation);

-- +goose Down
DROP INDEX id_account_name;
