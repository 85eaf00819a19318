-- +goose Up
-- Version 0.4.0 restores a later backup with these cursors, but without the index that they describe.
DELETE FROM msg_cursor WHERE service = 'search/blocks';

-- +goose Down
DELETE FROM msg_cursor WHERE service = 'search/blocks';
