import { main } from '#process';
import { component } from './component';

main(component);
