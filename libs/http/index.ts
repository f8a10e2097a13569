/** Small HTTP and HTTPS requests. It loads no package. */
export { agentFor, HttpRequestError, type HttpResponse, sendRequest, urlBelow } from './src/send-request';
