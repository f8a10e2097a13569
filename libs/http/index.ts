/** Small HTTP and HTTPS requests. It loads no package. */
export { HttpRequestError, type HttpResponse, sendRequest } from './src/send-request';
