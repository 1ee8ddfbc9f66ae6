#!/bin/busybox sh
# The first process of a virtual machine in these tests, on Debian's cloud kernel. Each second it counts: on its serial console,
# with what it was given, and in the second sector of its disk, beside a word that is this boot's own: so whoever reads the disk sees whether it runs,
# and whether two of it do. When its power button is pressed it switches itself off, unless the kernel was told "deaf".
/bin/busybox mkdir -p /proc /dev /var/run /var/log /etc/acpi/PWRF
/bin/busybox mount -t proc proc /proc
/bin/busybox mount -t devtmpfs dev /dev
/bin/busybox --install -s /bin
modprobe -a button evdev virtio_pci virtio_blk
printf '#!/bin/sh\npoweroff -f\n' >/etc/acpi/PWRF/00000080
chmod +x /etc/acpi/PWRF/00000080
grep -q deaf /proc/cmdline || acpid
if grep -q shells /proc/cmdline; then # for tools/demo --web: a shell on the screen and on the serial console, and no counting
	modprobe -a i8042 atkbd 2>/dev/null
	hostname demo
	printf 'tty1::respawn:-/bin/sh\nttyS0::respawn:-/bin/sh\n::ctrlaltdel:/bin/reboot\n' >/etc/inittab
	echo 'echo "This is $(uname -sr) with BusyBox. Run top, and migrate it."' >/etc/profile
	exec /bin/busybox init
fi
# A guest agent that writes its last command into the third sector. If the fourth says "slow", its freeze is late.
agent() {
	until port=$(find /dev -name 'vport*p1' | grep .); do sleep 0.1; done
	exec 3<>"$port"
	while :; do
		read -r request <&3 || { sleep 0.1; continue; }
		case $request in
		*guest-sync*) answer=${request##*:}; answer=${answer%%\}*} ;;
		*guest-get-time*) answer=1000000000 ;;
		*fsfreeze-freeze*)
			dd if=/dev/vda bs=512 skip=3 count=1 iflag=direct 2>/dev/null | grep -q slow && sleep 5
			printf frozen | dd of=/dev/vda bs=512 seek=2 conv=sync,notrunc oflag=direct 2>/dev/null
			answer=1 ;;
		*fsfreeze-thaw*)
			printf thawed | dd of=/dev/vda bs=512 seek=2 conv=sync,notrunc oflag=direct 2>/dev/null
			answer=1 ;;
		*) echo '{"error": {"class": "CommandNotFound", "desc": ""}}' >&3; continue ;;
		esac
		echo "{\"return\": $answer}" >&3
	done
}
if grep -q agent /proc/cmdline; then
	modprobe virtio_console
	agent
fi
boot=$(head -c 4 /proc/sys/kernel/random/boot_id)
read -r _ memory _ </proc/meminfo
count=0
while :; do
	count=$((count + 1))
	echo "count $count, $(nproc) cpus, $memory kB"
	printf '%04d%s' $count "$boot" | dd of=/dev/vda seek=512 bs=1 conv=notrunc,fsync 2>/dev/null
	sleep 1
done
