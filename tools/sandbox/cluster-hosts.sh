# cluster-hosts.sh - `sandbox cluster hosts COMMAND`: runs a command beside a cluster with Kerberos whose servers have
# hosts of their own, for faults that loopback cannot show.
#
# A host is a network namespace, and is called NAME.test.  The command runs on host pg, which has the bridge; there is
# no route out.  The hosts and the data exist only in a private PID and mount namespace, so the kernel removes them
# however the command ends.  The build, the keys and the logs stay in a sandbox of their own.
#
# HBase's root is a local directory, which saves the JVMs of HDFS.  Nothing fences a silent server off from it, so a
# test must kill the servers that HBase is to replace.

HOSTS_KDCS=(kdc1 kdc2)
HOSTS_ZOOKEEPERS=(zk1 zk2 zk3)
HOSTS_HBASE=(master1 master2 rs1 rs2)
HOSTS_QUORUM=zk1.test,zk2.test,zk3.test
HOSTS_NETWORK=192.0.2           # TEST-NET-1 of RFC 5737
HOSTS_SESSION_MS=20000          # A server has the last third of this to replace a silent ZooKeeper.
HOSTS_RPC_MS=10000              # The master waits this long for a silent hbase:meta before it recovers other regions.
HOSTS_UNSHARE=(unshare --net --mount --uts --ipc --pid --mount-proc --kill-child)

on_hosts() { [ "${HTABLE_HOSTS_STAGE:-}" = inside ]; }

hosts_are_possible() { [ "$(id -u)" = 0 ] && "${HOSTS_UNSHARE[@]}" true 2>/dev/null; }

hosts_packages_missing() {
    command -v ip >/dev/null || echo iproute2
    command -v nft >/dev/null || echo nftables
}

# hosts_prefix HOST: prints the words that run a command on that host, or nothing for the cluster on loopback.
hosts_prefix() { if on_hosts; then echo "nsenter --net=/run/netns/$1 --uts=/run/uts/$1"; fi; }

hosts_build() {
    PACKAGES_ALSO=hosts_packages_missing packages_ensure
    pgsource_ensure
    jars_ensure
    pgroot_ensure
    state_set kdc_port 88
    state_set pg_port 5432
    state_set cluster_port "$CLUSTER_FIRST_PORT"
    if [ ! -f "$(secure_home)/made" ]; then
        SECURE_WHO="admin pgsvc brief $(printf 'hbase/%s.test ' "${HOSTS_HBASE[@]}")" secure_make "$(secure_home)"
    fi
    chown -R "$(pg_os_user)" "$(secure_home)"
    java_build
    extension_build
}

hosts_create() {
    local dir host number=1
    mkdir -p "$CLUSTER_HOME"
    for dir in /run /dev/shm "$CLUSTER_HOME"; do mount -n -t tmpfs tmpfs "$dir"; done
    mkdir /run/uts
    hostname pg.test
    printf '%s\n' '127.0.0.1 localhost' "$HOSTS_NETWORK.1 pg.test" >/run/hosts
    chmod 644 /run/hosts
    mount -n --bind /run/hosts /etc/hosts
    printf '%s\n' 'link set lo up' 'link add name br0 up type bridge' "address add $HOSTS_NETWORK.1/24 dev br0" |
        ip -batch -
    for host in "${HOSTS_KDCS[@]}" "${HOSTS_ZOOKEEPERS[@]}" "${HOSTS_HBASE[@]}"; do
        number=$((number + 1))
        echo "$HOSTS_NETWORK.$number $host.test" >>/run/hosts
        touch "/run/uts/$host"
        unshare "--uts=/run/uts/$host" hostname "$host.test"
        ip netns add "$host"
        ip link add name "$host" master br0 up type veth peer name eth0 netns "$host"
        printf '%s\n' 'link set lo up' 'link set eth0 up' "address add $HOSTS_NETWORK.$number/24 dev eth0" |
            ip -n "$host" -batch -
    done
}

# The KDCs share one database.  With kdc_timeout, Java waits a second for a response, as MIT's library does.
hosts_start_kdcs() {
    local home host
    home=$(secure_home)
    secure_write_kdc_conf "$home"
    sed -i 's/127\.0\.0\.1/0.0.0.0/' "$home/kdc.conf"
    sed -i -e "s/^ *kdc = .*/$(printf '    kdc = %s.test\\n' "${HOSTS_KDCS[@]}")/" \
        -e '/libdefaults/a kdc_timeout = 1s' "$home/krb5.conf"
    for host in "${HOSTS_KDCS[@]}"; do
        KRB5_CONFIG=$home/krb5.conf KRB5_KDC_PROFILE=$home/kdc.conf ip netns exec "$host" krb5kdc -r "$SECURE_REALM"
    done
}

# hosts_properties HOST: prints what overrides the hbase-site.xml of the cluster on loopback.
hosts_properties() {
    local property
    for property in hbase.{master,regionserver}.{hostname,ipc.address}="$1.test" \
        "hbase.zookeeper.quorum=$HOSTS_QUORUM" hbase.zookeeper.property.clientPort=2181 \
        "zookeeper.session.timeout=$HOSTS_SESSION_MS" fs.defaultFS=file:/// \
        hbase.{rpc.timeout,client.meta.scanner.timeout.period}=$HOSTS_RPC_MS \
        "hbase.rootdir=file://$CLUSTER_HOME/data/hbase" hbase.wal.provider=filesystem \
        hbase.unsafe.stream.capability.enforce=false hbase.server.netty.tls.enabled=false \
        hbase.{balancer.period,catalogjanitor.interval}=86400000 hbase.hregion.memstore.mslab.enabled=false; do
        secure_property "${property%%=*}" "${property#*=}"
    done
}

hosts_configure_zookeeper() {
    local home=$CLUSTER_HOME/$1 member
    echo "${1#zk}" >"$home/myid"
    {
        printf '%s\n' "dataDir=$home" clientPort=2181 tickTime=1000 initLimit=60 syncLimit=20 \
            "maxSessionTimeout=$HOSTS_SESSION_MS"
        for member in "${HOSTS_ZOOKEEPERS[@]}"; do echo "server.${member#zk}=$member.test:2888:3888"; done
    } >"$home/conf/zoo.cfg"
}

# The second master is left to the test that needs it.
hosts_start_cluster() {
    local part
    cluster_conf_write "$CLUSTER_CONF_DIR" 16000 16020
    for part in "${HOSTS_ZOOKEEPERS[@]}" "${HOSTS_HBASE[@]}"; do
        mkdir "$CLUSTER_HOME/$part"
        cp -r "$CLUSTER_CONF_DIR" "$CLUSTER_HOME/$part/conf"
        hosts_properties "$part" | secure_add "$CLUSTER_HOME/$part/conf/hbase-site.xml"
    done
    hosts_properties pg | secure_add "$(secure_client_conf "$CLUSTER_CONF_DIR")/hbase-site.xml"
    for part in "${HOSTS_ZOOKEEPERS[@]}"; do
        hosts_configure_zookeeper "$part"
        cluster_part_begin "$part"
    done
    for part in "${HOSTS_ZOOKEEPERS[@]}"; do cluster_part_wait "$part"; done
    for part in master1 rs1 rs2; do cluster_part_begin "$part"; done
    for part in master1 rs1 rs2; do cluster_part_wait "$part"; done
}

# This is process 1 of the namespace, which ignores signals that it does not trap.
hosts_run() {
    [ $$ = 1 ] || die "this command already runs on the test hosts"
    trap 'exit 130' HUP INT TERM
    hosts_create
    hosts_start_kdcs
    hosts_start_cluster
    say "the test hosts are up (${SECONDS}s)"
    eval "$(cluster_show_env)"
    HTABLE_QUORUM=$HOSTS_QUORUM JAVA_OPTS="$JVM_LIGHT $JAVA_OPTS" TMPDIR=/run "$@" <&0 &
    wait $!
}

# The sandbox calls itself twice: to change to the hosts' sandbox, and to enter the namespaces.
hosts_main() {
    local again=("$ROOT/sandbox" cluster hosts "$@")
    [ $# != 0 ] || die "usage: ./sandbox cluster hosts COMMAND..."
    case ${HTABLE_HOSTS_STAGE:-} in
        '')
            hosts_are_possible || die "the test hosts need root, with the privilege to create namespaces"
            ! hbase_is_old "$(hbase_version)" || die "the cluster needs HBase 2.5 or later, not $(hbase_version)"
            HTABLE_HOSTS_STAGE=build HTABLE_SANDBOX=$SANDBOX-hosts HTABLE_SECURE=1 PATH=$PATH:/usr/sbin \
                exec "${again[@]}" ;;
        build)
            with_lock hosts_build
            # unshare blocks SIGINT and SIGTERM, so it is killed when this shell ends.
            HTABLE_HOSTS_STAGE=inside setpriv --pdeathsig KILL "${HOSTS_UNSHARE[@]}" "${again[@]}" <&0 &
            trap 'exit 130' INT
            wait $! ;;
        inside) hosts_run "$@" ;;
    esac
}
