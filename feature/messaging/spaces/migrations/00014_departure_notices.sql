-- +goose Up
-- eDiscovery and legal holds find the former members of a space by these notices.
CREATE INDEX msg_message_left ON msg_message (space, kind) WHERE kind = 'left';

-- +goose Down
DROP INDEX msg_message_left;
