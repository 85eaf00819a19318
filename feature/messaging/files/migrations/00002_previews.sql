-- +goose Up
-- Encrypted page images that the preview service has made of documents.
CREATE TABLE msg_preview (
  file TEXT   NOT NULL REFERENCES msg_file (id) ON DELETE CASCADE,
  page BIGINT NOT NULL,
  data BYTEA  NOT NULL,
  PRIMARY KEY (file, page)
);

-- +goose Down
DROP TABLE msg_preview;
