import { buildImage, serverPackages } from './debian-image.mjs';

buildImage('one-server', { packages: [...serverPackages, 'btrfs-progs', 'needrestart'] });
