#!/usr/bin/perl -w
# Makes system calls for the node agent for which Node has no API: mounts, and network interfaces, addresses and routes
# (rtnetlink(7)).
#
#   syscall-helper.pl DIRECTORY PID     the runtime's directory and the agent's process ID, by which a later agent recognizes this
# process
#
# Reads requests from standard input, each preceded by its length in four bytes. A request is a list of steps, encoded like those
# of the launcher:
#
#   in DIRECTORY                         changes the working directory until the end of the request
#   mount SOURCE PATH TYPE FLAGS DATA    mount(2)
#   bind SOURCE PATH USERNS              a recursive slave bind mount, idmapped to the user namespace at USERNS unless that is empty
#   unmount PATH                         umount2(2) with MNT_DETACH, which succeeds although the mount is in use
#   enter PID                            applies the following `send` and `filter` steps to the network namespace of a process
#   send MESSAGE                         sends a message of rtnetlink.ts, and waits for the acknowledgement
#   send MESSAGE OFFSET NAME             the same, after writing the index of the named interface at an offset
#   filter MESSAGES                      sends a batch of outwards-filter.ts to nftables
#
# Responds to each request with one line: `done`, or the position of the first step that failed, the errno and a message. Exits at the
# end of standard input, after the last request.
#
# File descriptor SEALED is a sealed copy of Perl, from which the agent runs supervisors and the launcher (sealed.pl).
use strict;

BEGIN {
  my $here = ($0 =~ m{^(.*)/}s)[0] // '.';
  require "$here/$_.pl" for qw(kernel sealed);
}

sub AF_INET      () { 2 }
sub AF_NETLINK   () { 16 }
sub SOCK_DGRAM   () { 2 }
sub SOCK_RAW     () { 3 }
sub NETLINK_ROUTE () { 0 }
sub NETLINK_NETFILTER () { 12 }
sub SIOCGIFINDEX () { 0x8933 }
sub NLMSG_ERROR  () { 2 }
sub ENODEV       () { 19 }
sub MNT_DETACH   () { 2 }
sub NOFOLLOW     () { 8 }
sub OPEN_TREE_CLONE () { 1 }
sub AT_EMPTY_PATH () { 0x1000 }
sub AT_RECURSIVE () { 0x8000 }
sub MS_SLAVE     () { 0x80000 }
sub MOUNT_ATTR_IDMAP () { 0x100000 }
sub MOVE_MOUNT_F_EMPTY_PATH () { 4 }
# The same number as in syscall-helper.ts.
sub SEALED       () { 100 }

my %verbs = (in => \&go, mount => \&mount, bind => \&bind_tree, unmount => \&unmount, enter => \&enter, send => \&deliver, filter => \&filter);

open my $own, '<', '/proc/self/ns/net' or die "/proc/self/ns/net: $!\n";
my $copy = Sealed::copy();
fcntl($copy, 1030, SEALED) == SEALED or die "cannot keep a copy of Perl: $!\n";    # F_DUPFD_CLOEXEC
close $copy;
my $here = connected(NETLINK_ROUTE);
my $kernel = $here;

$SIG{PIPE} = 'IGNORE';
while (defined(my $request = read_request())) {
  my $response = carry_out(map { [unpack '(N/a*)*', $_] } unpack '(N/a*)*', $request);
  # Fails if the agent has died. Its remaining requests are still executed.
  syswrite STDOUT, "$response\n";
}

sub carry_out {
  my @steps = @_;
  my $position = 0;
  my $isDone = eval {
    chdir '/' or die "/: $!\n";
    for (@steps) {
      my ($verb, @values) = @$_;
      ($verbs{$verb} or die "unknown step: $verb\n")->(@values);
      $position++;
    }
    1;
  };
  my $reason = $@;
  if ($kernel != $here) {
    Kernel::call('setns', fileno $own, 0);
    $kernel = $here;
  }
  return 'done' if $isDone;
  return "$position " . (ref $reason ? "$reason->{number} $reason->{words}" : "0 $reason" =~ s/\n//gr);
}

sub fail {
  my ($number) = @_;
  $! = $number;
  die { number => 0 + $!, words => "$!" };
}

sub go { chdir $_[0] or fail($!) }

sub mount {
  my ($source, $path, $type, $flags, $data) = @_;
  Kernel::try('mount', $source, $path, $type, 0 + $flags, $data) // fail($!);
}

sub bind_tree {
  my ($source, $path, $userNamespace) = @_;
  my $tree = Kernel::try('open_tree', Kernel::AT_FDCWD, $source, OPEN_TREE_CLONE | AT_RECURSIVE) // fail($!);
  # The handle closes the descriptor when this function ends.
  open my $handle, '<&=', $tree or fail($!);
  # As a slave, the copy can be unmounted without unmounting anything below the source.
  Kernel::try('mount_setattr', $tree, '', AT_EMPTY_PATH | AT_RECURSIVE, pack('Q4', 0, 0, MS_SLAVE, 0), 32) // fail($!);
  if ($userNamespace ne '') {
    open my $users, '<', $userNamespace or fail($!);
    Kernel::try('mount_setattr', $tree, '', AT_EMPTY_PATH, pack('Q4', MOUNT_ATTR_IDMAP, 0, 0, fileno $users), 32) // fail($!);
  }
  Kernel::try('move_mount', $tree, '', Kernel::AT_FDCWD, $path, MOVE_MOUNT_F_EMPTY_PATH) // fail($!);
}

sub unmount { Kernel::try('umount2', $_[0], MNT_DETACH | NOFOLLOW) // fail($!) }

sub enter {
  my ($pid) = @_;
  open my $namespace, '<', "/proc/$pid/ns/net" or fail($!);
  Kernel::call('setns', fileno $namespace, 0);
  $kernel = connected(NETLINK_ROUTE);
}

sub deliver {
  my ($message, $offset, $name) = @_;
  if (defined $name) { substr $message, $offset, 4, pack 'l', number_of($name) }
  defined send $kernel, $message, 0 or fail($!);
  acknowledged($kernel);
}

# Applies a batch atomically. The kernel acknowledges only the last message, but reports an error of any.
sub filter {
  my ($messages) = @_;
  my $netfilter = connected(NETLINK_NETFILTER);
  defined send $netfilter, $messages, 0 or fail($!);
  acknowledged($netfilter);
}

sub acknowledged {
  my ($socket) = @_;
  defined recv $socket, my $response, 65536, 0 or fail($!);
  my ($type, $error) = unpack 'x4 S x10 l', $response;
  die "unexpected response: $type\n" if $type != NLMSG_ERROR;
  fail(-$error) if $error != 0;
}

sub number_of {
  my ($name) = @_;
  socket my $any, AF_INET, SOCK_DGRAM, 0 or fail($!);
  my $request = pack 'a16 x24', $name;
  ioctl $any, SIOCGIFINDEX, $request or fail(ENODEV);
  return unpack 'x16 l', $request;
}

sub connected {
  my ($protocol) = @_;
  socket my $socket, AF_NETLINK, SOCK_RAW, $protocol or die "netlink: $!\n";
  return $socket;
}

# The next request; undef at the end of standard input.
sub read_request {
  my $length = read_bytes(4) // return;
  return read_bytes(unpack 'N', $length);
}

sub read_bytes {
  my ($wanted) = @_;
  my $bytes = '';
  while (length $bytes < $wanted) {
    my $read = sysread STDIN, $bytes, $wanted - length $bytes, length $bytes;
    return if defined $read && $read == 0;
    die "standard input: $!\n" unless defined $read || $! == 4;
  }
  return $bytes;
}
