-- +goose Up
-- When tokens were last issued; 0: never. The column seen also restarts when an account is created or enabled.
ALTER TABLE id_account ADD COLUMN last_active BIGINT NOT NULL DEFAULT 0;
UPDATE id_account SET last_active = seen
  WHERE id IN (SELECT account FROM id_first_sign_in) OR (seen <> created AND id IN (SELECT account FROM id_bot));

CREATE TABLE id_removed_group ( -- rules and audit records still have its ID
  id           TEXT NOT NULL PRIMARY KEY,
  organisation TEXT NOT NULL,
  name         TEXT NOT NULL
);

-- +goose Down
DROP TABLE id_removed_group;
ALTER TABLE id_account DROP COLUMN last_active;
