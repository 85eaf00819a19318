-- +goose Up
CREATE TABLE msg_account_groups (
  account   TEXT   NOT NULL PRIMARY KEY,
  group_ids TEXT   NOT NULL, -- separated by spaces
  expires   BIGINT NOT NULL  -- of the token that named them
);

-- +goose Down
DROP TABLE msg_account_groups;
