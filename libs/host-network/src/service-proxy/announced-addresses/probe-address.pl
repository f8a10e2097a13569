#!/usr/bin/perl -w
# Asks whether another machine has an IPv4 address, with an ARP probe (RFC 5227, section 2.1.1), and prints that machine's MAC address.
# A probe has no sender address, so it changes no ARP cache.
#
# Arguments: the network device, its MAC address, the 4 bytes of the address in hexadecimal, and all MAC addresses of this machine.
use strict;

sub AF_PACKET    () { 17 }
sub SOCK_DGRAM   () { 2 }
sub ETH_P_ARP    () { 0x0806 }
sub ETH_P_IP     () { 0x0800 }
sub SIOCGIFINDEX () { 0x8933 }
sub REQUEST      () { 1 }
sub WAIT_SECONDS () { 0.2 }

my ($device, $mac, $address, @own) = @ARGV;
my %is_own = map { tr/://dr => 1 } $mac, @own;
my $ip = pack 'H8', $address;
socket(my $socket, AF_PACKET, SOCK_DGRAM, unpack('S', pack('n', ETH_P_ARP))) or die "packet socket: $!\n";
my $request = pack 'a16 x24', $device;
ioctl($socket, SIOCGIFINDEX, $request) or die "$device: $!\n";
my $everyone = pack 'S n i S C C a8', AF_PACKET, ETH_P_ARP, unpack('x16 i', $request), 0, 0, 6, "\xff" x 6;
bind($socket, $everyone) or die "$device: $!\n";
my $probe = pack 'n n C C n H12 x4 x6 a4', 1, ETH_P_IP, 6, 4, REQUEST, $mac =~ tr/://dr, $ip;
defined send($socket, $probe, 0, $everyone) or die "$device: $!\n";

my $seconds = WAIT_SECONDS;
while ($seconds > 0) {
  vec(my $readable = '', fileno $socket, 1) = 1;
  (my $count, $seconds) = select $readable, undef, undef, $seconds;
  last if $count <= 0;
  defined recv($socket, my $packet, 28, 0) or die "$device: $!\n";
  next if length $packet < 28;
  my ($sender, $sender_ip) = unpack 'x8 H12 a4', $packet;
  next if $sender_ip ne $ip || $is_own{$sender};
  print "$sender\n";
  last;
}
