-- Lines, segments, boxes, paths, polygons and circles.
select {{'(1,2),(3,0)'|'((1,2),(3,0))'|'1,2,3,0'|'(1,2,3,0)'|' ( 1 , 2 ) , ( 3.5 , -1e2 ) '|'[(1,2),(3,0)]'|'(1,2)'|'(1,2),(3'|''|'a,b,c,d'}}::{{box|lseg|line|path|polygon}};
select {{'{1,-1,0}'|'{0,0,1}'|'{1,2}'|'(1,1),(1,1)'|'(1,1),(1,5)'|'(1,1),(5,1)'|'(0,0),(2,4)'}}::line;
select {{'<(1,2),3>'|'((1,2),3)'|'(1,2),3'|'1,2,3'|'<(1,2),-3>'|'<(1,2)>'|'<(1,2),3'}}::circle;
select '{(1,1),(0,0);(3,3),(2,2)}'::box[], array['<(1,2),3>'::circle], array['(0,0),(1,1)'::box, null];
create table sh_things (id int primary key, b box, c circle, p path, g polygon, s lseg, l line, bs box[]);
insert into sh_things values (1, '(0,0),(2,3)', '<(0,0),2>', '[(0,0),(1,1),(2,0)]', '(0,0),(1,1),(2,0)', '(0,0),(1,1)', '{1,2,3}', '{(1,1),(0,0)}');
select * from sh_things;
select area(b), width(b), height(b), center(b), area(c), radius(c), diameter(c), center(c), npoints(p), npoints(g), isopen(p), isclosed(p) from sh_things;
select b @> point(1, 1), point(3, 3) <@ b, b && box(point(2, 3), point(4, 4)), b @> '(1,1),(5,5)'::box, b ~= '(2,3),(0,0)', lseg(point(0, 0), point(1, 2)),
    c @> point(2, 0), c && circle(point(5, 0), 2), c <@ '<(0,0),3>', c ~= c from sh_things;
select {{distinct b|count(*)}} from sh_things group by b;
drop table sh_things;
