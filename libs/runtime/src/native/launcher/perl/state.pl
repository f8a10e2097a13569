# The launcher's state of a container between commands: a directory with files for the first process and the cgroups.
package State;
use strict;

sub new {
  my ($class, $root, $id) = @_;
  return bless { directory => "$root/$id" }, $class;
}

sub directory { return $_[0]{directory} }

sub make {
  my ($self) = @_;
  my ($root) = $self->{directory} =~ m{^(.*)/}s;
  mkdir $root, 0700;
  mkdir $self->{directory}, 0700 or die $! == 17 ? "a container with this ID exists already\n" : "$self->{directory}: $!\n";
}

sub set_main {
  my ($self, $pid) = @_;
  $self->put('main', join ' ', $pid, start_time($pid) // '');
}

# The process ID of the container's first process; undef if it has ended.
sub main {
  my ($self) = @_;
  my ($pid, $time) = split / /, $self->get('main') // return;
  return defined start_time($pid) && start_time($pid) eq $time ? 0 + $pid : undef;
}

sub add_group {
  my ($self, $directory) = @_;
  $self->put('groups', join "\n", $self->groups, $directory);
}

sub groups {
  my ($self) = @_;
  return split /\n/, $self->get('groups') // '';
}

# Kills the container's processes and removes its cgroups and state. Idempotent.
sub remove {
  my ($self) = @_;
  return unless -d $self->{directory};
  my $main = $self->main;
  kill 9, $main if defined $main;
  for my $directory ($self->groups) {
    # In a shared PID namespace the other processes do not end with the first one.
    for my $try (1 .. 1000) {
      my @left = processes_of($directory);
      kill 9, @left;
      last if rmdir $directory or $! == 2;
      select undef, undef, undef, $try < 100 ? 0.002 : 0.02;
    }
    die "cannot remove cgroup $directory: $!\n" if -d $directory;
  }
  for my $try (1 .. 1000) {
    last unless defined $self->main;
    select undef, undef, undef, 0.01;
  }
  unlink "$self->{directory}/$_" for qw(main groups start);
  rmdir $self->{directory} or die "cannot remove $self->{directory}: $!\n";
}

sub processes_of {
  my ($directory) = @_;
  open my $file, '<', "$directory/cgroup.procs" or return ();
  return map { 0 + $_ } grep { /^[1-9]/ } <$file>;
}

# The start time in clock ticks since boot, which distinguishes a process from a later one with the same ID. Undef if it has ended
# or is a zombie.
sub start_time {
  my ($pid) = @_;
  open my $file, '<', "/proc/$pid/stat" or return;
  my $line = <$file> // return;
  my @fields = split / /, substr $line, rindex($line, ')') + 2;
  return $fields[0] =~ /[ZX]/ ? undef : $fields[19];
}

sub get {
  my ($self, $name) = @_;
  open my $file, '<', "$self->{directory}/$name" or return;
  local $/ = undef;
  return <$file>;
}

sub put {
  my ($self, $name, $text) = @_;
  Files::replace("$self->{directory}/$name", $text);
}

1;
