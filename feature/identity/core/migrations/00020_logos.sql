-- +goose Up
CREATE TABLE id_logo (
  organisation TEXT  NOT NULL PRIMARY KEY REFERENCES id_organisation (domain) ON DELETE CASCADE,
  image        BYTEA NOT NULL -- PNG, as this service has encoded it
);

-- +goose Down
DROP TABLE id_logo;
