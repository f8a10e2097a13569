#!/usr/bin/perl
# Creates and holds the namespaces of a node that runs without root:
#
#   namespace.pl DIRECTORY UIDS GIDS RELAY RESOLVER
#
# UIDS and GIDS are ID maps like the maps of newuidmap(1): triples of inner ID, outer ID and count. RELAY and RESOLVER are socket
# addresses in hexadecimal.
#
# This program forks. The parent stays in the host's network namespace and opens sockets there (sockets.pl). The child creates new
# user, mount, network and IPC namespaces, and relays traffic between the networks (relay.pl). If one ends, so does the other.
# When the relay is ready, the child writes a line with the process IDs of child and parent to standard output.
use strict;
use warnings;

BEGIN {
  my $here = ($0 =~ m{^(.*)/}s)[0] // '.';
  require "$here/../../launcher/perl/kernel.pl";
  require "$here/$_.pl" for qw(sockets relay);
}

use constant { CLONE_NEWNS => 0x20000, CLONE_NEWIPC => 0x8000000, CLONE_NEWUSER => 0x10000000, CLONE_NEWNET => 0x40000000 };
use constant { MS_NOSUID => 2, MS_NODEV => 4, MS_NOEXEC => 8, MS_BIND => 0x1000, MS_REC => 0x4000, MS_SHARED => 0x100000 };
use constant { AF_UNIX => 1, SOCK_SEQPACKET => 5, RLIMIT_NOFILE => 7 };

my ($directory, $uids, $gids, $relay, $resolver) = @ARGV;
die "usage: namespace.pl DIRECTORY UIDS GIDS RELAY RESOLVER\n" unless defined $resolver;
@INC = ();
umask 0077;
$SIG{$_} = 'IGNORE' for qw(HUP INT PIPE);
chdir '/' or die "/: $!\n";

socketpair my $outside, my $inside, AF_UNIX, SOCK_SEQPACKET, 0 or die "socketpair: $!\n";
my $child = fork // die "fork: $!\n";
if ($child == 0) {
  close $outside;
  hold();
  exit 0;
}
close $inside;
my $said = Sockets::receive($outside);
if ($said ne 'unshared') { print STDERR $said; exit 1 }
eval { map_ids($child); 1 } or do { print STDERR $@; kill 9, $child; exit 1 };
send $outside, 'mapped', 0;
Sockets::serve($outside);

sub map_ids {
  my ($pid) = @_;
  my @uids = split / /, $uids;
  my @gids = split / /, $gids;
  if (@uids > 3 || @gids > 3) {
    # Mapping other IDs than the user's own needs these set-user-ID programs.
    for ([newuidmap => @uids], [newgidmap => @gids]) {
      my ($program, @map) = @$_;
      system({ $program } $program, $pid, @map) == 0 or die "$program failed\n";
    }
    return;
  }
  put("/proc/$pid/setgroups", 'deny');
  put("/proc/$pid/uid_map", "@uids");
  put("/proc/$pid/gid_map", "@gids");
}

sub put {
  my ($path, $text) = @_;
  open my $file, '>', $path or die "$path: $!\n";
  defined syswrite $file, $text or die "$path: $!\n";
}

sub hold {
  eval { Kernel::call('unshare', CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC); 1 } or do {
    send $inside, $@, 0;
    exit 1;
  };
  send $inside, 'unshared', 0;
  exit 1 if Sockets::receive($inside) ne 'mapped';
  Kernel::call('setresgid', 0, 0, 0);
  Kernel::call('setresuid', 0, 0, 0);
  # Fails if only the user's own IDs are mapped, because setgroups(2) is denied then.
  Kernel::try('setgroups', 0, 0);
  # Mounts of the host still propagate here. Mounts made here propagate to containers that ask for it, but not to the host.
  Kernel::call('mount', 'none', '/', '', MS_REC | MS_SHARED, '');
  # A sysfs of the new network namespace. If this mount fails, so will the mounts of the pods, which report the error.
  Kernel::try('mount', 'sysfs', '/sys', 'sysfs', MS_NOSUID | MS_NODEV | MS_NOEXEC, '');
  Kernel::try('mount', "$directory/resolv.conf", '/etc/resolv.conf', '', MS_BIND, '');
  my $files = most_files();
  my $running = Relay->new($inside, $directory, pack('H*', $relay), pack('H*', $resolver), $files);
  $| = 1;
  print "$$ ", getppid, "\n";
  open STDOUT, '>', '/dev/null' or die "/dev/null: $!\n";
  $running->run;
}

# Raises the limit of open files to the hard limit, but at most 4096, and returns it.
sub most_files {
  my $limits = pack 'QQ', 0, 0;
  Kernel::fill('prlimit64', 0, RLIMIT_NOFILE, 0, $limits) // return 1024;
  my (undef, $hard) = unpack 'QQ', $limits;
  # The relay's event loop scans all descriptors.
  my $most = $hard > 4096 ? 4096 : $hard;
  Kernel::try('prlimit64', 0, RLIMIT_NOFILE, pack('QQ', $most, $hard), 0);
  return $most;
}
