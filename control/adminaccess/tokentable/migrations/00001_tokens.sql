-- +goose Up
CREATE TABLE admin_tokens (
  name       TEXT   NOT NULL PRIMARY KEY,
  hash       TEXT   NOT NULL UNIQUE, -- SHA-256 of the token, in hexadecimal
  roles      TEXT   NOT NULL,        -- separated by spaces
  created_by TEXT   NOT NULL,
  created    BIGINT NOT NULL,        -- microseconds since 1970
  expires    BIGINT NOT NULL,
  last_used  BIGINT NOT NULL         -- 0: never
);

-- +goose Down
DROP TABLE admin_tokens;
