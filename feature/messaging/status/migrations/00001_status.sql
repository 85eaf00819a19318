-- +goose Up
CREATE TABLE msg_status (
  account        TEXT   NOT NULL PRIMARY KEY,
  revision       BIGINT NOT NULL,
  status_text    TEXT   NOT NULL,
  silenced_until BIGINT NOT NULL -- end of do not disturb; 0: off
);

-- +goose Down
DROP TABLE msg_status;
