# shellcheck shell=bash disable=SC2153,SC2154 # vmlab sets the variables
# Builds the kernel, the initrd and the root disk of the nodes. Sourced by vmlab.

# The kernel package depends on an initrd generator. tiny-initramfs is the smallest, and its output is not used.
base_packages=(
    systemd systemd-sysv udev dbus kmod ifupdown iproute2 iputils-ping iputils-arping nftables procps psmisc passwd
    adduser netbase curl openssl less vim-tiny strace busybox-static dropbear-bin linux-image-amd64 tiny-initramfs
    nginx-light resource-agents libxml2-utils net-tools e2fsprogs xfsprogs lvm2 lvm2-lockd gfs2-utils drbd-utils
    nfs-kernel-server open-iscsi tgt sg3-utils
)

# The root file system needs these modules, in this order.
boot_modules=(
    virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci virtio_blk
    crc16 crc32c_generic mbcache jbd2 ext4
)

# in_root ROOT COMMAND... runs a command in a root file system that is not booted.
in_root() {
    unshare --mount --mount-proc="$1/proc" chroot "$1" \
        env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive "${@:2}"
}

# install_packages ROOT PACKAGE...
install_packages() {
    in_root "$1" apt-get update
    in_root "$1" apt-get install -y --no-install-recommends "${@:2}"
    in_root "$1" apt-get clean
}

# build_base ROOT installs everything that does not depend on the gpcs package.
build_base() {
    local root=$1 mirror
    mirror=$("$here/../../../scripts/debian-mirror")
    unshare --mount debootstrap --variant=minbase bookworm "$root" "$mirror"
    printf 'deb %s main\n' "$mirror bookworm" "$mirror bookworm-updates" "$mirror-security bookworm-security" \
        >"$root/etc/apt/sources.list"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d" # start no services
    printf 'force-unsafe-io\npath-exclude=/usr/share/locale/*\n' >"$root/etc/dpkg/dpkg.cfg.d/vmlab"
    install_packages "$root" "${base_packages[@]}"
}

# build_initrd ROOT prints an initrd without udev. In emulation, udev would take longer than the rest of the boot.
build_initrd() {
    local dir module
    dir=$(mktemp -d)
    mkdir "$dir"/{dev,proc,root}
    cp "$1/bin/busybox" "$dir/"
    for module in "${boot_modules[@]}"; do cp "$(find "$1/lib/modules" -name "$module.ko")" "$dir/"; done
    install /dev/stdin "$dir/init" <<INIT
#!/busybox sh
/busybox mount -t devtmpfs dev /dev
for module in ${boot_modules[*]}; do /busybox insmod /\$module.ko; done
until /busybox mount -t ext4 /dev/vda /root; do /busybox sleep 0.1; done
/busybox mount --move /dev /root/dev
exec /busybox switch_root /root /sbin/init
INIT
    (cd "$dir" && find . | ./busybox cpio -o -H newc)
    rm -rf "$dir"
}

# minimize_boot ROOT masks timers, and the units and generators that a node does not need.
minimize_boot() {
    local systemd=$1/etc/systemd name
    for name in {apt-daily,apt-daily-upgrade,dpkg-db-backup,e2scrub_all,fstrim,logrotate,systemd-tmpfiles-clean}.timer \
        getty.target {e2scrub_reap,getty-static,ifupdown-pre,lvm2-monitor}.service \
        systemd-{pstore,logind,user-sessions,update-utmp,update-utmp-runlevel,random-seed,binfmt,remount-fs}.service \
        systemd-{machine-id-commit,sysusers,repart,firstboot}.service \
        {sys-kernel-tracing,sys-kernel-debug,dev-hugepages,dev-mqueue,sys-fs-fuse-connections}.mount \
        proc-sys-fs-binfmt_misc.automount modprobe@{drm,efi_pstore,fuse,loop}.service; do
        ln -sf /dev/null "$systemd/system/$name"
    done
    mkdir -p "$systemd"/{system-generators,system/systemd-udev-trigger.service.d,system/networking.service.d}
    for name in bless-boot cryptsetup debug fstab getty gpt-auto hibernate-resume integritysetup rc-local run \
        system-update sysv veritysetup; do
        ln -sf /dev/null "$systemd/system-generators/systemd-$name-generator"
    done
    printf '[Service]\nExecStart=\nExecStart=udevadm trigger --action=add --subsystem-match=block\n' \
        >"$systemd/system/systemd-udev-trigger.service.d/vmlab.conf"
    printf '[Unit]\nAfter=systemd-modules-load.service\n' >"$systemd/system/networking.service.d/vmlab.conf"
    touch "$1"/{etc,var}/.updated
}

# configure_network ROOT sets up both interfaces and SSH. All nodes boot the same image, and derive their addresses from
# the host name on the kernel command line.
configure_network() {
    local root=$1 i
    rm -f "$root"/etc/{hostname,resolv.conf}
    {
        echo "127.0.0.1 localhost"
        for i in 1 2 3 4 5; do echo "192.168.1.$((9 + i)) node$i"; done
    } >"$root/etc/hosts"
    mkdir -p "$root/root/.ssh" "$root/etc/dropbear"
    cp "$VMLAB_DIR/key.pub" "$root/root/.ssh/authorized_keys"
    in_root "$root" dropbearkey -t ed25519 -f /etc/dropbear/dropbear_ed25519_host_key

    # ifupdown manages the cluster network, so that the network stops during a shutdown as on any Debian host.
    cat >"$root/etc/network/interfaces" <<'FILE'
auto lo eth0
iface lo inet loopback
iface eth0 inet manual
  up ip addr add 192.168.1.$((9 + $(hostname | tr -d a-z)))/24 dev eth0
  down ip addr flush dev eth0
FILE
    cat >"$root/etc/systemd/system/vmlab.service" <<'FILE'
[Unit]
Description=SSH access for the lab
After=systemd-modules-load.service
[Service]
ExecStartPre=/bin/sh -c 'ip addr replace 192.168.2.$((9 + $(hostname | tr -d a-z)))/24 dev eth1 && ip link set eth1 up'
ExecStartPre=/bin/sh -c 'hostname >/var/www/html/index.html'
ExecStart=/usr/sbin/dropbear -F -s
[Install]
WantedBy=multi-user.target
FILE
    in_root "$root" systemctl enable vmlab.service
}

# build_node_root ROOT turns a copy of the base root into that of a node.
build_node_root() {
    local root=$1 unit
    cp /etc/resolv.conf "$root/etc/resolv.conf"
    cp "$VMLAB_DEB" "$root/root/gpcs.deb"
    install_packages "$root" /root/gpcs.deb dlm-controld fence-agents
    install "$here/fence_vmlab" "$root/usr/sbin/"
    rm -f "$root/usr/sbin/policy-rc.d" "$root/var/lib/dbus/machine-id"
    : >"$root/etc/machine-id"
    mkdir -p "$root/var/log/journal"
    printf '%s\n' virtio_net virtio_scsi sd_mod i6300esb >"$root/etc/modules-load.d/vmlab.conf"
    echo GenerateName=yes >"$root/etc/iscsi/initiatorname.iscsi"
    echo hacluster:hacluster | in_root "$root" chpasswd
    configure_network "$root"
    # The cluster or a scenario starts these units.
    for unit in nginx dlm lvmlockd lvmlocks drbd nfs-server nfs-client.target nfs-blkmap rpcbind rpcbind.socket \
        open-iscsi iscsid iscsid.socket tgt logd corosync pacemaker sbd; do
        find "$root/etc/systemd/system" -type l \( -name "$unit" -o -name "$unit.service" \) -path '*.wants/*' -delete
    done
    minimize_boot "$root"
}

# build_image creates gpcs.img, unless it already has the package VMLAB_DEB. gpcs.done holds that package's checksum.
# Without VMLAB_DEB, any existing image is used.
build_image() {
    local base=$images/base root=$images/gpcs checksum
    "$here/../../../scripts/setup" debootstrap qemu-system-x86_64 qemu-img mkfs.ext4 socat ssh
    [ -n "${VMLAB_DEB:-}" ] || [ ! -e "$root.done" ] || return 0
    [ -f "${VMLAB_DEB:-}" ] || die "there is no package at '${VMLAB_DEB:-}'. Set VMLAB_DEB."
    mkdir -p "$images"
    [ -e "$VMLAB_DIR/key" ] || ssh-keygen -q -t ed25519 -N '' -C vmlab -f "$VMLAB_DIR/key"
    if [ ! -e "$base.done" ]; then
        echo "vmlab: building the base root. The log is $base.log" >&2
        rm -rf --one-file-system "$base"
        build_base "$base" >"$base.log" 2>&1
        build_initrd "$base" >"$images/initrd" 2>>"$base.log"
        cp "$base"/boot/vmlinuz-* "$images/kernel"
        touch "$base.done"
    fi
    checksum=$(sha256sum <"$VMLAB_DEB")
    [ "$(cat "$root.done" 2>/dev/null)" != "$checksum" ] || return 0
    ! grep -qsx gpcs "$VMLAB_DIR"/nodes/*/image || die "nodes use the image of another package. Run 'vmlab down' first."
    echo "vmlab: building the image. The log is $root.log" >&2
    rm -rf --one-file-system "$root" "$root.img" "$root.done"
    cp -a "$base" "$root"
    build_node_root "$root" >"$root.log" 2>&1
    mkfs.ext4 -q -d "$root" -E lazy_itable_init=0 "$root.img" 4G >>"$root.log"
    rm -rf --one-file-system "$root"
    echo "$checksum" >"$root.done"
}
