#!/bin/sh
# boot.sh DIR: process 1 of a machine. It gives the machine files of its own, runs its user data, and ends with its standard input.
set -eu
read -r _ # the network is ready
mount --make-rprivate /
mount -t proc proc /proc
mount -t tmpfs tmpfs /run
for path in /etc /usr/local /var/lib /var/log; do
	mkdir -p "$1/upper$path" "$1/work$path"
	mount -t overlay -o "lowerdir=$path,upperdir=$1/upper$path,workdir=$1/work$path" overlay "$path"
done
rm -f /usr/local/bin/gstorm

# There is no mirror, so apt-get only records its arguments.
cat >/usr/local/bin/apt-get <<'END'
#!/bin/sh
echo "$*" >>/var/log/apt-get.log
case $* in *no-such-package*) echo "E: Unable to locate package no-such-package"; exit 100 ;; esac
END
chmod 755 /usr/local/bin/apt-get

sh "$1/user-data" </dev/null &
cat >/dev/null
