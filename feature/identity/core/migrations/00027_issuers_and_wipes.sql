-- +goose Up
ALTER TABLE id_account_status ADD COLUMN wiped BIGINT NOT NULL DEFAULT 0; -- when one of its devices was last wiped
ALTER TABLE id_enrollment_token ADD COLUMN issuer TEXT NOT NULL DEFAULT ''; -- as id_audit.actor; empty: unknown
UPDATE id_enrollment_token SET issuer = coalesce((SELECT max(actor) FROM id_audit
  WHERE event = 'enrollment.token.create' AND object = id_enrollment_token.id), '') WHERE issuer = '';

-- +goose Down
ALTER TABLE id_enrollment_token DROP COLUMN issuer;
ALTER TABLE id_account_status DROP COLUMN wiped;
