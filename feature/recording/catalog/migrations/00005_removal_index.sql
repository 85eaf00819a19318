-- +goose Up
-- With all rows in this index, SQLite chose it for every query with deleted = 0, and read the whole table.
DROP INDEX rec_directory_removal;
CREATE INDEX rec_directory_removal ON rec_directory (deleted, on_disk, in_bucket) WHERE deleted = 1;

-- +goose Down
DROP INDEX rec_directory_removal;
CREATE INDEX rec_directory_removal ON rec_directory (deleted, on_disk, in_bucket);
