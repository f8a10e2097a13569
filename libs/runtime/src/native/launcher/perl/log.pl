# Writes a container's log in CRI format: `<time> <stream> <P or F> <text>`, where P marks a partial line. Rotates the log before
# it exceeds its size limit, to `<log>.1` and so on.
package Log;
use strict;

my $maxEntryBytes = 16 * 1024;

# @param $limit the size in bytes at which the log is rotated; undef if someone else rotates it
# @param $files the number of files to keep, including the current one
sub open {
  my ($class, $path, $limit, $files) = @_;
  my $self = bless { path => $path, limit => $limit, files => $files // 5, lost => 0 }, $class;
  $self->reopen;
  return $self;
}

sub reopen {
  my ($self) = @_;
  CORE::open $self->{file}, '>>', $self->{path} or die "$self->{path}: $!\n";
  chmod 0640, $self->{path};
  $self->{size} = -s $self->{file};
}

# Keeps an incomplete line until it ends or fills an entry, as containerd does: many log shippers do not join partial entries.
sub add {
  my ($self, $stream, $bytes, $isLast) = @_;
  $bytes = ($self->{rest}{$stream} // '') . $bytes;
  my ($seconds, $nanoseconds) = Kernel::now();
  my ($second, $minute, $hour, $day, $month, $year) = gmtime $seconds;
  my $head = sprintf '%04d-%02d-%02dT%02d:%02d:%02d.%09dZ %s ', $year + 1900, $month + 1, $day, $hour, $minute, $second, $nanoseconds, $stream;
  my $text = '';
  my $start = 0;
  while ($start < length $bytes) {
    my $end = index $bytes, "\n", $start;
    if ($end >= 0 && $end - $start <= $maxEntryBytes) {
      $text .= $head . 'F ' . substr($bytes, $start, $end - $start + 1);
      $start = $end + 1;
      next;
    }
    last if !$isLast && length($bytes) - $start <= $maxEntryBytes;
    my $part = substr $bytes, $start, $maxEntryBytes;
    $text .= "${head}P $part\n";
    $start += length $part;
  }
  $self->{rest}{$stream} = substr $bytes, $start;
  $self->put($head, $text) if $text ne '';
}

# Writes text to the log. If the disk is full, drops it and lets the container continue; the next successful write reports how
# much was lost.
sub put {
  my ($self, $head, $text) = @_;
  $self->rotate if defined $self->{limit} && $self->{size} > 0 && $self->{size} + length $text > $self->{limit};
  if ($self->{lost} > 0) { $text = "\n${head}F [$self->{lost} bytes of the log were lost: $self->{reason}]\n$text" }
  my $done = 0;
  while ($done < length $text) {
    my $written = syswrite $self->{file}, $text, length($text) - $done, $done;
    if (defined $written) { $done += $written; next }
    next if $! == 4;
    $self->{lost} += length($text) - $done;
    $self->{reason} = "$!";
    last;
  }
  $self->{lost} = 0 if $done == length $text;
  $self->{size} += $done;
}

sub rotate {
  my ($self) = @_;
  my @names = map { $_ == 0 ? $self->{path} : "$self->{path}.$_" } 0 .. $self->{files} - 1;
  for my $number (reverse 1 .. $#names) { rename $names[$number - 1], $names[$number] }
  $self->reopen;
}

sub close {
  my ($self) = @_;
  for my $stream (qw(stdout stderr)) { $self->add($stream, '', 1) }
  CORE::close $self->{file};
}

1;
