/** Which ports of a project's objects are open. The servers import it without the loader and the converter. */
export { findUnmarkedPorts, listOpenPorts, type OpenPort } from '../src/convert/port-openings';
export { projectLabel } from '../src/labels';
