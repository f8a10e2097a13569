import { main } from '#process';
import { gateway } from '../components';

main(gateway);
