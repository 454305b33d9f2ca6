# There is no fencing of the peer, as on many sites. So nothing but good advice keeps old data from being promoted.
resource data {
    device /dev/drbd0;
    disk /dev/vdb;
    meta-disk internal;
    net {
        protocol C;
        ping-timeout 50;
    }
    disk {
        c-plan-ahead 0;
        resync-rate 20M;
    }
    on node1 { address 10.0.2.1:7788; }
    on node2 { address 10.0.2.2:7788; }
}
