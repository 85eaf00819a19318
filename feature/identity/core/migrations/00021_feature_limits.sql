-- +goose Up
CREATE TABLE id_feature_limit (
  organisation TEXT   NOT NULL REFERENCES id_organisation (domain) ON DELETE CASCADE,
  feature      TEXT   NOT NULL,
  users        BIGINT NOT NULL,
  PRIMARY KEY (organisation, feature)
);
CREATE TABLE id_feature_assignment (
  account      TEXT NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  feature      TEXT NOT NULL,
  organisation TEXT NOT NULL,
  PRIMARY KEY (account, feature),
  FOREIGN KEY (organisation, feature) REFERENCES id_feature_limit (organisation, feature) ON DELETE CASCADE
);
CREATE INDEX id_feature_assignment_limit ON id_feature_assignment (organisation, feature);

-- +goose Down
DROP TABLE id_feature_assignment;
DROP TABLE id_feature_limit;
