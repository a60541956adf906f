create table if not exists runs (at timestamp);
insert into runs values (now());
