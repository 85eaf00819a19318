-- +goose Up
ALTER TABLE id_link ADD COLUMN claim TEXT NOT NULL DEFAULT ''; -- that the subject is from; empty: the one that the provider selects
CREATE INDEX id_link_claim ON id_link (organisation, issuer, claim);

-- +goose Down
DROP INDEX id_link_claim;
ALTER TABLE id_link DROP COLUMN claim;
