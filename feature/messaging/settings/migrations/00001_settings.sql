-- +goose Up
CREATE TABLE msg_setting (
  domain TEXT NOT NULL, -- the organization
  name   TEXT NOT NULL,
  value  TEXT NOT NULL, -- JSON
  PRIMARY KEY (domain, name)
);

-- +goose Down
DROP TABLE msg_setting;
