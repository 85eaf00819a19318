-- +goose Up
-- When an identity provider last authenticated the session's user; see core.Device.
ALTER TABLE id_device ADD COLUMN provider_seen BIGINT NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE id_device DROP COLUMN provider_seen;
