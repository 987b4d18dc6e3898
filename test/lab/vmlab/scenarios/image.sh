# shellcheck shell=bash
# Derives node images from the image "gpcs". Sourced after common.sh.
images=$VMLAB_DIR/images

# derive_image IMAGE FUNCTION: copies the gpcs image, and calls FUNCTION with the copy mounted at $root.
# 'boot_nodes COUNT IMAGE' then boots the copy.
derive_image() {
    local root status
    vmlab down && vmlab image || return
    cp --sparse=always "$images/gpcs.img" "$images/$1.img" && root=$(mktemp -d) && mount -o loop "$images/$1.img" "$root" || return
    "$2" >"$images/$1.log" 2>&1
    status=$?
    umount "$root" && rmdir "$root" || return
    [ $status = 0 ] || { tail "$images/$1.log"; return 1; }
}

# in_image COMMAND...: runs a command in the mounted image.
in_image() {
    unshare -m sh -c 'mount -t proc proc "$1/proc" && exec chroot "$@"' sh "$root" \
        env -i PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"
}

# install_in_image PACKAGE...: installs packages without starting their services.
install_in_image() {
    cp /etc/resolv.conf "$root/etc/" && printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d" &&
        in_image apt-get install -y --no-install-recommends "$@" && rm "$root/etc/resolv.conf" "$root/usr/sbin/policy-rc.d"
}
