#!/usr/bin/perl -w
# Runs crun on machines with cgroup v1 and, beside it, a v2 hierarchy with controllers. crun rejects this combination, so the v2
# hierarchy is unmounted first, in a new mount namespace.
#
#   crun.pl ARGUMENT...
#
# All other mounts keep their propagation, so that volumes with bidirectional propagation still work.
use strict;

BEGIN {
  my $here = ($0 =~ m{^(.*)/}s)[0] // '.';
  require "$here/kernel.pl";
}

sub CLONE_NEWNS () { 0x20000 }
sub MS_PRIVATE  () { 0x40000 }
sub MNT_DETACH  () { 2 }

Kernel::call('unshare', CLONE_NEWNS);
# Private, so that the unmount does not propagate to the host (mount_namespaces(7)).
Kernel::call('mount', 'none', '/sys/fs/cgroup', '', MS_PRIVATE, '');
Kernel::call('umount2', '/sys/fs/cgroup/unified', MNT_DETACH);
# The process name stays the name of this program, by which a restarted agent finds unfinished commands (unfinished.ts).
exec { 'crun' } $0, @ARGV or die "cannot run crun: $!\n";
