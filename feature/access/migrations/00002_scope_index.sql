-- +goose Up
-- With only the scope in this index, SQLite preferred access_grant_kind, and read the host tokens of all rooms.
DROP INDEX access_grant_scope;
CREATE INDEX access_grant_scope ON access_grant (scope, kind, account, created);

-- +goose Down
DROP INDEX access_grant_scope;
CREATE INDEX access_grant_scope ON access_grant (scope);
