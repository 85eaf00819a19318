-- +goose Up
ALTER TABLE msg_space ADD COLUMN pinned TEXT NOT NULL DEFAULT '[]'; -- JSON array of sequence numbers, latest pin first
CREATE TABLE msg_listing ( -- spaces that a moderator has offered to the organization
  space     TEXT NOT NULL PRIMARY KEY REFERENCES msg_space (id) ON DELETE CASCADE,
  challenge TEXT NOT NULL -- signed by the KMS's tickets, and replaced at each removal
);
CREATE TABLE msg_favorite ( -- apart from msg_member, so that it outlasts a suspension
  account TEXT NOT NULL,
  space   TEXT NOT NULL REFERENCES msg_space (id) ON DELETE CASCADE,
  PRIMARY KEY (account, space)
);

-- +goose Down
DROP TABLE msg_favorite;
DROP TABLE msg_listing;
ALTER TABLE msg_space DROP COLUMN pinned;
