-- +goose Up
CREATE TABLE ks_settings ( -- a service has at most one approved and one pending row
  org      TEXT NOT NULL,
  id       TEXT NOT NULL, -- random; the second officer approves it
  service  TEXT NOT NULL,
  settings TEXT NOT NULL, -- JSON object of strings under AES-256-GCM: base64 of nonce, ciphertext and tag
  asked    TEXT NOT NULL,
  agreed   TEXT NOT NULL, -- empty: pending
  PRIMARY KEY (org, id)
);

-- +goose Down
DROP TABLE ks_settings;
