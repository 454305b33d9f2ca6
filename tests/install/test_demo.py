#!/bin/bash
# SPDX-License-Identifier: MIT
# The demo does what it says and leaves nothing behind: tests/install/test_demo BUILD SOURCE
set -u
build=$1 source_dir=$2

if losetup -f >/dev/null 2>&1 && unshare --mount true 2>/dev/null; then
    disk=("RESOURCE_ADDED.*data" "Physical Disk" "MiB used")
else
    disk=("No disk here")
fi

# In a folder of its own: another demo may run on this machine.
TMPDIR=$(mktemp -d) && export TMPDIR || exit 1
left() {
    { losetup -n -O BACK-FILE; cat /proc/mounts; } | grep "$TMPDIR/"
    ls -d "$TMPDIR"/* 2>/dev/null
    pgrep -af "$TMPDIR/"
}
fail() { echo "FAILED: $*"; exit 1; }

out=$(mktemp /tmp/clusport-test-XXXXXX)
trap 'rm -rf "$out" "$TMPDIR"' EXIT
"$source_dir/tools/demo" "$build" >"$out" 2>&1
status=$?
cat "$out"
[ "$status" -eq 0 ] || fail "exit code $status"

for line in "${disk[@]}" "GROUP_ADDED.*storage" "the port was closed by another thread" "RESOURCE_STATE.*app" \
    "the watcher ended with exit code 0" "nothing stays behind"; do
    grep -qE "$line" "$out" || fail "not shown: $line"
done
behind=$(left)
[ -z "$behind" ] || fail "left behind: $behind"

unshare --net true 2>/dev/null || { echo "what it proposes is not run: that needs the right to make a network"; exit 0; }
# The commands that the demo proposes at its end work as printed, and leave nothing. They run in a network of this test's
# own.
sed -n '/^export PATH/,/^clusport status/p' "$out" >"$TMPDIR/commands"
[ -s "$TMPDIR/commands" ] || fail "nothing is proposed"
cat >>"$TMPDIR/commands" <<'END'
clusport status app --format json | grep -q '"state": "Online"'
application=$(pgrep -fx "tail -f /dev/null --pid=$service")
END
grep '^kill ' "$out" >>"$TMPDIR/commands"
# shellcheck disable=SC2016
echo 'timeout 30 tail -f /dev/null --pid="$application"' >>"$TMPDIR/commands"
said=$(timeout 60 unshare --net bash -e "$TMPDIR/commands" 2>&1) || fail "what it proposes: $said"
echo "$said"
rm "$TMPDIR/commands"
behind=$(left)
[ -z "$behind" ] || fail "what it proposes leaves behind: $behind"
