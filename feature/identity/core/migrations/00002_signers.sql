-- +goose Up
CREATE TABLE id_signer ( -- keys that sign tokens, after the one that comes from the seed alone
  number BIGINT NOT NULL PRIMARY KEY,
  salt   TEXT   NOT NULL, -- what the key comes from besides the seed
  signs  BIGINT NOT NULL, -- from when on
  ended  BIGINT NOT NULL  -- when tokens of the one before count no more
);

-- +goose Down
DROP TABLE id_signer;
