#!/usr/bin/perl -w
# Tells the machines of a network that this one has an address, with ARP announcements (RFC 5227, section 3) or unsolicited
# neighbour advertisements (RFC 4861, section 7.2.6).
#
# Standard input has a line for each address: the network device, its MAC address, and the 4 or 16 bytes of the address in hexadecimal.
use strict;

sub AF_PACKET    () { 17 }
sub SOCK_DGRAM   () { 2 }
sub ETH_P_ARP    () { 0x0806 }
sub ETH_P_IP     () { 0x0800 }
sub SIOCGIFINDEX () { 0x8933 }
sub REQUEST      () { 1 }
sub REPLY        () { 2 }

sub AF_INET6            () { 10 }
sub SOCK_RAW            () { 3 }
sub IPPROTO_IPV6        () { 41 }
sub IPPROTO_ICMPV6      () { 58 }
sub IPV6_MULTICAST_HOPS () { 18 }
sub NEIGHBOUR_ADVERT    () { 136 }
sub OVERRIDE            () { 0x20000000 }
sub TARGET_MAC          () { 2 }

my $everyone = "\xff" x 6;
socket(my $socket, AF_PACKET, SOCK_DGRAM, unpack('S', pack('n', ETH_P_ARP))) or die "packet socket: $!\n";
while (defined(my $line = <STDIN>)) {
  my ($device, $mac, $address) = split ' ', $line;
  my $request = pack 'a16 x24', $device;
  ioctl($socket, SIOCGIFINDEX, $request) or die "$device: $!\n";
  my $index = unpack 'x16 i', $request;
  my $ip = pack 'H*', $address;
  if (length $ip == 16) {
    advertise($device, $index, pack('H12', $mac =~ tr/://dr), $ip);
    next;
  }
  my $target = pack 'S n i S C C a8', AF_PACKET, ETH_P_ARP, $index, 0, 0, 6, $everyone;
  my $sender = pack 'H12', $mac =~ tr/://dr;
  # Some machines only learn from requests, others only from replies.
  for my $operation (REQUEST, REPLY) {
    my $packet = pack 'n n C C n a6 a4 a6 a4', 1, ETH_P_IP, 6, 4, $operation, $sender, $ip, $everyone, $ip;
    defined send($socket, $packet, 0, $target) or die "$device: $!\n";
  }
}

# The kernel adds the checksum. Receivers ignore packets with a hop limit other than 255.
sub advertise {
  my ($device, $index, $mac, $ip) = @_;
  socket(my $icmp, AF_INET6, SOCK_RAW, IPPROTO_ICMPV6) or die "ICMPv6 socket: $!\n";
  setsockopt($icmp, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, pack('i', 255)) or die "hop limit: $!\n";
  my $all_nodes = pack 'S n N H32 L', AF_INET6, 0, 0, 'ff02' . '0' x 27 . '1', $index;
  my $packet = pack 'C C n N a16 C C a6', NEIGHBOUR_ADVERT, 0, 0, OVERRIDE, $ip, TARGET_MAC, 1, $mac;
  defined send($icmp, $packet, 0, $all_nodes) or die "$device: $!\n";
}
