-- +goose Up
ALTER TABLE id_account_status ADD COLUMN revoked BIGINT NOT NULL DEFAULT 0; -- when all its grants were last revoked

-- +goose Down
ALTER TABLE id_account_status DROP COLUMN revoked;
