#!/usr/bin/env bash
# Installs the output of ./package in a minimal Debian root and uses it as an ordinary user.
# Needs root and debootstrap: debian.sh PACKAGE_FOLDER WORK_FOLDER RELEASE [MINIO]
#
# RELEASE is a name such as trixie. With the path of MinIO's server, S3 is tested too.
# WORK_FOLDER/base is bootstrapped once and never modified. WORK_FOLDER/root is this run's copy.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
packages=$(readlink -e "$1")
work=$(readlink -m "$2")
root=$work/root

# The namespaces remove the /proc mount and any remaining process when the command ends.
as_root() {
  unshare --pid --kill-child --mount-proc="$root/proc" chroot "$root" \
    env --unset=TMPDIR PATH=/usr/sbin:/usr/bin LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"
}

as_user() {
  as_root setpriv --reuid=tester --regid=tester --clear-groups --reset-env "$@"
}

apt_get() {
  as_root apt-get --yes --no-install-recommends -o Dpkg::Options::=--force-unsafe-io "$@" \
    >"$work/apt.log" 2>&1 || { tail -n 30 "$work/apt.log"; return 1; }
}

install_package() {
  apt_get install "/opt/packages/$(basename "$packages/$1"_*.deb)" "${@:2}"
}

mkdir -p "$work"
rm -rf --one-file-system "$root"
if [[ ! -d $work/base ]]; then
  unshare --mount debootstrap --variant=minbase "$3" "$root" | tail -n 3
  mv "$root" "$work/base"
fi
cp -a "$work/base" "$root"
cp --dereference /etc/hosts /etc/resolv.conf "$root/etc"
cp -r "$packages" "$root/opt/packages"
cp -r "$here" "$root/opt/tests"
chmod -R a+rX "$root/opt"
as_root useradd --create-home tester

echo "== the tarball, before any package is added"
as_user sh -c 'tar -xzf /opt/packages/*.tar.gz -C /home/tester --strip-components=1'
as_user /opt/tests/program.sh /home/tester --minimal

echo "== the package oncelog"
apt_get update
install_package oncelog systemd
as_user /opt/tests/program.sh /usr --minimal
as_user /opt/tests/manual.sh /usr
as_root systemd-analyze verify --man=no oncelog.service
# The start limit must be reachable, or a usage error restarts the broker for ever.
awk -F= '{ v[$1] = $2 }
  END { exit !(v["StartLimitBurst"] > 0 && v["StartLimitBurst"] * v["RestartSec"] < v["StartLimitIntervalSec"]) }' \
  "$root/usr/lib/systemd/system/oncelog.service"
diff <(as_root systemctl is-enabled oncelog) <(echo disabled)
as_root systemctl preset oncelog
diff <(as_root systemctl is-enabled oncelog) <(echo disabled)
apt_get purge oncelog

echo "== the packages liboncelog-c1 and liboncelog-dev"
install_package liboncelog-c1
install_package liboncelog-dev g++ pkg-config cmake ninja-build
as_user /opt/tests/examples.sh /usr c c_static outbox epoll
install_package oncelog libcurl4 librdkafka1
as_user /opt/tests/guides.sh /usr broker latency
as_user /opt/tests/calls/check.sh /usr
as_user sh -ec 'cd; cmake -S /opt/tests/consumer -B build -G Ninja >/dev/null
  cmake --build build -- --quiet; build/consumer data; build/simulated; build/bucket'

echo "== the job guide's first example"
# shellcheck disable=SC2016  # for the inner shell
as_user bash -ec 'mkdir ~/job; cd ~/job; printf "tea\ncake\n" | oncelog produce data/orders-0
  g++ -std=c++20 /usr/share/doc/oncelog/docs/examples/billing.cc $(pkg-config --cflags --libs oncelog)
  ./a.out; ./a.out
  [[ $(oncelog consume data/invoices-0 --read-committed | xargs) == "invoice for tea invoice for cake" ]]'

if [[ -n ${4:-} ]]; then
  echo "== a broker with a MinIO bucket"
  apt_get install curl kcat python3-kafka
  install "$4" "$root/opt/minio"
  install "$here/../storage/s3/with_minio.sh" "$root/opt"
  as_user /opt/with_minio.sh /opt/minio /opt/tests/bucket.sh /usr
fi

echo "== a C program with only the package liboncelog-c1"
as_user sh -ec 'cd; cc /usr/share/doc/liboncelog-dev/examples/c/recovery.c -loncelog_c -o recovery'
apt_get purge liboncelog-dev oncelog
as_user sh -ec 'cd; ./recovery recovered'
