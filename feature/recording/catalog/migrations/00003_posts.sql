-- +goose Up
-- The message of a space whose readers may play a recording.
CREATE TABLE rec_post (
  entry   TEXT NOT NULL PRIMARY KEY REFERENCES rec_entry (id) ON DELETE CASCADE,
  space   TEXT NOT NULL,
  message TEXT NOT NULL -- its ID
);

-- +goose Down
DROP TABLE rec_post;
