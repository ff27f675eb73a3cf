# Installs the packages that are missing. $apt and $dnf have their names for each package manager.
missing=
if command -v apt-get >/dev/null 2>&1; then
	for name in $apt; do
		dpkg-query -W -f '${Status}' "$name" 2>/dev/null | grep -q ' installed$' || missing="$missing $name"
	done
	# A machine that has just booted may be installing updates.
	add() { apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 --no-install-recommends install "$@"; }
elif command -v dnf >/dev/null 2>&1; then
	for name in $dnf; do
		rpm -q --whatprovides "$name" >/dev/null 2>&1 || missing="$missing $name"
	done
	add() { dnf -q -y install "$@"; }
elif [ -n "$apt" ]; then
	echo "the image has neither apt-get nor dnf: remove install and packages, and use an image that has the software" >&2
	exit 1
fi
if [ -n "$missing" ] && ! said=$(add $missing 2>&1 </dev/null); then
	echo "$said" | tail -n 3 >&2
	exit 1
fi
