-- +goose Up
CREATE TABLE msg_cursor (
  service TEXT   NOT NULL,
  space   TEXT   NOT NULL,
  version BIGINT NOT NULL, -- of the space, up to which the service has handled the changes
  PRIMARY KEY (space, service)
);

-- +goose Down
DROP TABLE msg_cursor;
