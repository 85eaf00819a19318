-- +goose Up
-- The number of versions that a recovery has skipped.
ALTER TABLE msg_recovery ADD COLUMN skipped BIGINT NOT NULL DEFAULT 16777216;
-- The time of the last expired notice about each account, which a restored KMS may not know.
CREATE TABLE msg_expired_change (
  space   TEXT   NOT NULL REFERENCES msg_space (id) ON DELETE CASCADE,
  account TEXT   NOT NULL,
  at      BIGINT NOT NULL,
  PRIMARY KEY (space, account)
);

-- +goose Down
DROP TABLE msg_expired_change;
ALTER TABLE msg_recovery DROP COLUMN skipped;
