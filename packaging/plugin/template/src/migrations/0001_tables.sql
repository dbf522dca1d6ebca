-- pico.UP
CREATE TABLE my_plugin_pages (page text PRIMARY KEY, visits bigint NOT NULL, last_visit timestamptz NOT NULL);

-- pico.DOWN
DROP TABLE my_plugin_pages;
