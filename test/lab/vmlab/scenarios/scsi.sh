# shellcheck shell=bash
# A pair that fences through SCSI-3 persistent reservations on a disk that node3 exports. Sourced after common.sh.
target=iqn.2026-01.lab:reservations
disk=/dev/disk/by-path/ip-192.168.1.12:3260-iscsi-$target-lun-0
recovered() { must "both nodes are online and node2 writes" within 400 eval 'is_writing node2 && both_online node1'; }
has_keys() { [ "$(on node1 "sg_persist -n -i -k $disk" | grep -E '^ +0x' | sort -u | wc -l)" = "$1" ]; }
# can_write NODE: rewrites the last block of the disk, which lies outside the file system.
can_write() { on "$1" "dd if=/dev/zero of=$disk bs=4k count=1 seek=65535 oflag=direct status=none"; }

# serve_disk: node3 exports a disk with the kernel's iSCSI target. The lab's own target lacks PREEMPT AND ABORT.
serve_disk() {
    on node3 "modprobe -a target_core_iblock iscsi_target_mod; mountpoint -q /sys/kernel/config || mount -t configfs none /sys/kernel/config
        mkdir -p /var/target/pr; cd /sys/kernel/config/target
        store=\$PWD/core/iblock_0/disk; mkdir -p \$store
        echo udev_path=\$(realpath $LOCAL) >\$store/control; echo 1 >\$store/enable; echo gpcs-disk >\$store/wwn/vpd_unit_serial
        mkdir -p iscsi/$target/tpgt_1; cd iscsi/$target/tpgt_1
        mkdir lun/lun_0 np/192.168.1.12:3260; ln -s \$store lun/lun_0/disk
        echo 0 | tee attrib/authentication attrib/demo_mode_write_protect >/dev/null
        echo 1 | tee attrib/generate_node_acls attrib/cache_dynamic_acls enable >/dev/null" &&
        on_both "echo InitiatorName=iqn.2026-01.lab:\$(hostname) >/etc/iscsi/initiatorname.iscsi
            systemctl enable -q iscsid; systemctl restart iscsid; iscsiadm -m discovery -t st -p 192.168.1.12 >/dev/null
            iscsiadm -m node -o update -n node.startup -v automatic; systemctl enable -q --now open-iscsi
            udevadm settle; sync; udevadm wait --timeout=60 $disk"
}

# start_scsi_cluster starts the cluster, with an ext4 file system on the disk. node2 writes to it.
start_scsi_cluster() {
    must "both nodes have the iSCSI disk" serve_disk
    setup_cluster
    must "the cluster starts with fence_scsi" on node1 "pcs cluster start --all --wait=180; pcs cluster enable --all
        pcs property set stonith-timeout=120s
        pcs stonith create scsi fence_scsi devices=$disk pcmk_host_list='node1 node2' pcmk_reboot_action=off \
            pcmk_delay_base='node1:30s;node2:0s' op monitor interval=10min timeout=120s meta provides=unfencing"
    must "both nodes register a key" within 240 has_keys 2
    create_filesystem "$disk" node2
    start_writers node1 node2
    recovered
}
