# INFLUXDB EXPORT: 1677-09-21T00:12:43Z - 2262-04-11T23:47:16Z
# DDL
CREATE DATABASE home WITH NAME autogen
CREATE DATABASE home WITH NAME year
# DML
# CONTEXT-DATABASE:home
# CONTEXT-RETENTION-POLICY:autogen
# writing tsm data
%,entity_id=hum value=0i 1749081600000000000
%,entity_id=hum value=1i 1749081660000000000
%,entity_id=hum value=2i 1749081720000000000
%,entity_id=hum value=3i 1749081780000000000
%,entity_id=hum value=4i 1749081840000000000
%,entity_id=hum value=5i 1749081900000000000
%,entity_id=hum value=6i 1749081960000000000
%,entity_id=hum value=7i 1749082020000000000
%,entity_id=hum value=8i 1749082080000000000
%,entity_id=hum value=9i 1749082140000000000
cpu,db=own,host=a usage=0 1749081600000000000
cpu,db=own,host=a usage=1 1749081660000000000
cpu,db=own,host=a usage=2 1749081720000000000
cpu,db=own,host=a usage=3 1749081780000000000
cpu,db=own,host=a usage=4 1749081840000000000
cpu,db=own,host=a usage=5 1749081900000000000
cpu,db=own,host=a usage=6 1749081960000000000
cpu,db=own,host=a usage=7 1749082020000000000
cpu,db=own,host=a usage=8 1749082080000000000
cpu,db=own,host=a usage=9 1749082140000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749081600000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749081660000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749081720000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749081780000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749081840000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749081900000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749081960000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082020000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082080000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082140000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749081600000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749081660000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749081720000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749081780000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749081840000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749081900000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749081960000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082020000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082080000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082140000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749081600000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749081660000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749081720000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749081780000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749081840000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749081900000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749081960000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082020000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082080000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082140000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749081600000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749081660000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749081720000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749081780000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749081840000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749081900000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749081960000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082020000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082080000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082140000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749081600000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749081660000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749081720000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749081780000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749081840000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749081900000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749081960000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082020000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082080000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082140000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749081600000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749081660000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749081720000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749081780000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749081840000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749081900000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749081960000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082020000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082080000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082140000000000
°C,entity_id=living\ room state="21.5" 1749081600000000000
°C,entity_id=living\ room state="21.5" 1749081660000000000
°C,entity_id=living\ room state="21.5" 1749081720000000000
°C,entity_id=living\ room state="21.5" 1749081780000000000
°C,entity_id=living\ room state="21.5" 1749081840000000000
°C,entity_id=living\ room state="21.5" 1749081900000000000
°C,entity_id=living\ room state="21.5" 1749081960000000000
°C,entity_id=living\ room state="21.5" 1749082020000000000
°C,entity_id=living\ room state="21.5" 1749082080000000000
°C,entity_id=living\ room state="21.5" 1749082140000000000
°C,entity_id=living\ room value=20 1749081600000000000
°C,entity_id=living\ room value=20.1 1749081660000000000
°C,entity_id=living\ room value=20.2 1749081720000000000
°C,entity_id=living\ room value=20.3 1749081780000000000
°C,entity_id=living\ room value=20.4 1749081840000000000
°C,entity_id=living\ room value=20.5 1749081900000000000
°C,entity_id=living\ room value=20.6 1749081960000000000
°C,entity_id=living\ room value=20.7 1749082020000000000
°C,entity_id=living\ room value=20.8 1749082080000000000
°C,entity_id=living\ room value=20.9 1749082140000000000
# writing wal data
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082200000000000
°C,entity_id=living\ room state="21.5" 1749082200000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082200000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082200000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082200000000000
cpu,db=own,host=a usage=10 1749082200000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082200000000000
°C,entity_id=living\ room value=21 1749082200000000000
%,entity_id=hum value=10i 1749082200000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082200000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082260000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082260000000000
°C,entity_id=living\ room value=21.1 1749082260000000000
°C,entity_id=living\ room state="21.5" 1749082260000000000
%,entity_id=hum value=11i 1749082260000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082260000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082260000000000
cpu,db=own,host=a usage=11 1749082260000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082260000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082260000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082320000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082320000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082320000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082320000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082320000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082320000000000
°C,entity_id=living\ room value=21.2 1749082320000000000
°C,entity_id=living\ room state="21.5" 1749082320000000000
%,entity_id=hum value=12i 1749082320000000000
cpu,db=own,host=a usage=12 1749082320000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082380000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082380000000000
°C,entity_id=living\ room state="21.5" 1749082380000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082380000000000
°C,entity_id=living\ room value=21.3 1749082380000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082380000000000
%,entity_id=hum value=13i 1749082380000000000
cpu,db=own,host=a usage=13 1749082380000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082380000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082380000000000
°C,entity_id=living\ room value=21.4 1749082440000000000
%,entity_id=hum value=14i 1749082440000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082440000000000
cpu,db=own,host=a usage=14 1749082440000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082440000000000
°C,entity_id=living\ room state="21.5" 1749082440000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082440000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082440000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082440000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082440000000000
%,entity_id=hum value=15i 1749082500000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082500000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082500000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082500000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082500000000000
°C,entity_id=living\ room state="21.5" 1749082500000000000
cpu,db=own,host=a usage=15 1749082500000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082500000000000
°C,entity_id=living\ room value=21.5 1749082500000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082500000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082560000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082560000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082560000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082560000000000
cpu,db=own,host=a usage=16 1749082560000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082560000000000
%,entity_id=hum value=16i 1749082560000000000
°C,entity_id=living\ room value=21.6 1749082560000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082560000000000
°C,entity_id=living\ room state="21.5" 1749082560000000000
°C,entity_id=living\ room state="21.5" 1749082620000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082620000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082620000000000
cpu,db=own,host=a usage=17 1749082620000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082620000000000
%,entity_id=hum value=17i 1749082620000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082620000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082620000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082620000000000
°C,entity_id=living\ room value=21.7 1749082620000000000
°C,entity_id=living\ room state="21.5" 1749082680000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082680000000000
°C,entity_id=living\ room value=21.8 1749082680000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082680000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082680000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082680000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082680000000000
%,entity_id=hum value=18i 1749082680000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082680000000000
cpu,db=own,host=a usage=18 1749082680000000000
°C,entity_id=living\ room value=21.9 1749082740000000000
disk\ io,k\=1=a\,b,path=C:\x big=9007199254740993i 1749082740000000000
°C,entity_id=living\ room state="21.5" 1749082740000000000
disk\ io,k\=1=a\,b,path=C:\x a\,b=3 1749082740000000000
disk\ io,k\=1=a\,b,path=C:\x used\ pct=1e-07 1749082740000000000
disk\ io,k\=1=a\,b,path=C:\x ok=true 1749082740000000000
°C,entity_id=living\ room friendly_name_str="Living \"room\"
second line" 1749082740000000000
%,entity_id=hum value=19i 1749082740000000000
cpu,db=own,host=a usage=19 1749082740000000000
disk\ io,k\=1=a\,b,path=C:\x x\=y=4 1749082740000000000
# CONTEXT-DATABASE:home
# CONTEXT-RETENTION-POLICY:year
# writing tsm data
cpu,host=a mean=5 1749081600000000000
