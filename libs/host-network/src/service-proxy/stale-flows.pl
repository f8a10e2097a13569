#!/usr/bin/perl -w
# Deletes conntrack entries that lead to a former endpoint of a Service. Speaks ctnetlink, so that no `conntrack` program is needed.
#
# Standard input has a line for each frontend whose UDP flows are deleted unless they lead to one of its endpoints: its address, its port, and
# its endpoints, each as address and four hexadecimal digits of the port. A line with a single address is the address of a pod to which no flows may lead any more, of any protocol. Addresses are hexadecimal
# digits, of IPv4 or IPv6. Prints how many entries were deleted.
use strict;

sub AF_NETLINK        () { 16 }
sub SOCK_RAW          () { 3 }
sub NETLINK_NETFILTER () { 12 }
sub NLM_F_REQUEST     () { 0x1 }
sub NLM_F_ACK         () { 0x4 }
sub NLM_F_DUMP        () { 0x300 }
sub NLMSG_ERROR       () { 2 }
sub NLMSG_DONE        () { 3 }
# NFNL_SUBSYS_CTNETLINK and the message of linux/netfilter/nfnetlink_conntrack.h; all numbers below are from there.
sub CT_GET            () { 0x101 }
sub CT_DELETE         () { 0x102 }
sub CTA_TUPLE_ORIG    () { 1 }
sub CTA_TUPLE_REPLY   () { 2 }
sub CTA_ZONE          () { 18 }
sub NLA_F_NESTED      () { 0x8000 }
sub IPPROTO_UDP       () { 17 }
sub ENOENT            () { 2 }

# Endpoints by address and port of the frontend, all as bytes.
my %frontends;
my %pods;
while (defined(my $line = <STDIN>)) {
  my ($address, $port, @endpoints) = split ' ', $line;
  if (!defined $port) {
    $pods{pack 'H*', $address} = 1;
    next;
  }
  $frontends{pack 'H* n', $address, $port} = { map { (pack('H*', $_) => 1) } @endpoints };
}

my @stale = stale_entries();
my $deleted = 0;
if (@stale > 0) {
  my $kernel = connected();
  $deleted += remove($kernel, $_) for @stale;
}
print "$deleted\n";

# Payloads of the messages that delete them.
sub stale_entries {
  my $kernel = connected();
  request($kernel, CT_GET, NLM_F_DUMP, pack 'C x3', 0);
  my @found;
  while (1) {
    defined recv $kernel, my $response, 1 << 18, 0 or die "conntrack entries cannot be read: $!\n";
    for (my $at = 0; $at + 16 <= length $response;) {
      my ($length, $type) = unpack 'L S', substr $response, $at, 6;
      if ($type == NLMSG_DONE) { return @found }
      if ($type == NLMSG_ERROR) {
        $! = -unpack 'l', substr $response, $at + 16, 4;
        die "conntrack entries cannot be listed: $!\n";
      }
      my $payload = stale(substr $response, $at + 16, $length - 16);
      push @found, $payload if defined $payload;
      $at += ($length + 3) & ~3;
    }
  }
}

sub stale {
  my ($message) = @_;
  # There may be many thousands of entries, and parsing one takes longer than looking for an address in it.
  return if !%frontends && !grep { index($message, $_) >= 0 } keys %pods;
  my ($family) = unpack 'C', $message;
  my $entry = attributes(substr $message, 4);
  my $original = tuple($entry->{+CTA_TUPLE_ORIG});
  my $reply = tuple($entry->{+CTA_TUPLE_REPLY});
  if (!$pods{$reply->{source}}) {
    return if $original->{protocol} != IPPROTO_UDP;
    my $endpoints = $frontends{$original->{destination} . $original->{port}};
    return if !defined $endpoints || $endpoints->{$reply->{source} . $reply->{source_port}};
  }
  # By the addresses of its responses: the client may have begun a new flow to the Service from the same port meanwhile, and that one leads elsewhere. The
  # entry's identifier does not tell them apart, since the kernel derives it from the place in memory, which the new entry often gets.
  my $payload = pack('C x3', $family) . attribute(CTA_TUPLE_REPLY | NLA_F_NESTED, $entry->{+CTA_TUPLE_REPLY});
  $payload .= attribute(CTA_ZONE, $entry->{+CTA_ZONE}) if defined $entry->{+CTA_ZONE};
  return $payload;
}

sub tuple {
  my ($bytes) = @_;
  my $parts = attributes($bytes);
  my ($addresses, $ports) = (attributes($parts->{1}), attributes($parts->{2}));
  return {
    source => $addresses->{1} // $addresses->{3},
    destination => $addresses->{2} // $addresses->{4},
    protocol => unpack('C', $ports->{1}),
    source_port => $ports->{2} // '',
    port => $ports->{3} // '',
  };
}

sub remove {
  my ($kernel, $payload) = @_;
  request($kernel, CT_DELETE, NLM_F_ACK, $payload);
  defined recv $kernel, my $response, 65536, 0 or die "no response about a conntrack entry: $!\n";
  my $error = -unpack 'x16 l', $response;
  return 1 if $error == 0;
  return 0 if $error == ENOENT;
  $! = $error;
  die "a conntrack entry cannot be deleted: $!\n";
}

sub attributes {
  my ($bytes) = @_;
  my %found;
  for (my $at = 0; $at + 4 <= length $bytes;) {
    my ($length, $type) = unpack 'S S', substr $bytes, $at, 4;
    last if $length < 4;
    $found{$type & 0x3fff} = substr $bytes, $at + 4, $length - 4;
    $at += ($length + 3) & ~3;
  }
  return \%found;
}

sub attribute {
  my ($type, $value) = @_;
  return pack 'S S a* x![4]', 4 + length $value, $type, $value;
}

sub request {
  my ($kernel, $type, $flags, $payload) = @_;
  my $message = pack 'L S S x8 a*', 16 + length $payload, $type, NLM_F_REQUEST | $flags, $payload;
  defined send $kernel, $message, 0 or die "conntrack cannot be asked: $!\n";
}

sub connected {
  socket my $socket, AF_NETLINK, SOCK_RAW, NETLINK_NETFILTER or die "no netlink socket: $!\n";
  return $socket;
}
