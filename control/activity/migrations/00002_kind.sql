-- +goose Up
CREATE INDEX activity_kind ON activity (kind, at, id);

-- +goose Down
DROP INDEX activity_kind;
