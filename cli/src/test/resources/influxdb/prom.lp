# INFLUXDB EXPORT: 1677-09-21T00:12:43Z - 2262-04-11T23:47:16Z
# DDL
CREATE DATABASE prom WITH NAME autogen
# DML
# CONTEXT-DATABASE:prom
# CONTEXT-RETENTION-POLICY:autogen
# writing tsm data
up,__name__=up,job=web value=1 1749081600000000000
up,__name__=up,job=web value=1 1749081660000000000
up,__name__=up,job=web value=1 1749081720000000000
up,__name__=up,job=web value=1 1749081780000000000
up,__name__=up,job=web value=1 1749081840000000000
up,__name__=up,job=web value=1 1749081900000000000
up,__name__=up,job=web value=1 1749081960000000000
up,__name__=up,job=web value=1 1749082020000000000
up,__name__=up,job=web value=1 1749082080000000000
up,__name__=up,job=web value=1 1749082140000000000
