#!/usr/bin/env bash
# Boots a node of the Kubernetes lab, in its own mount, process and host name namespaces.
# Usage: kubernetes_node.sh NAME KUBELET_OPTION...
set -euo pipefail
name=$1
shift
cd "/lab/nodes/$name"
hostname "$name"

mount -t proc proc /proc
for settings in vm kernel fs; do mount --bind -o ro "/proc/sys/$settings" "/proc/sys/$settings"; done
mount -t tmpfs tmpfs /run
# A kubelet insists on these values of machine-wide settings, so it is shown plain files.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run)
  echo "${setting#*=}" > "$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done
for folder in var/lib/kubelet var/lib/containerd var/lib/cni var/log disk; do
  mkdir -p "$folder" "/$folder"
  mount --bind "$folder" "/$folder"
done
mount --make-rshared /

containerd --config containerd.toml &
# A kubelet exits if containerd is still loading its state, and relies on being restarted.
until kubelet --config kubelet.json "$@"; do sleep 1; done
