/** An HTTPS server for API groups that gateways forward to it, as a Nest module. See README.md. */
export { ApiRegistry, type OpenApiDocuments } from './src/api-registry';
export { createHttpAdapter } from './src/http-adapter';
export { type ListQuery, labelMatcher, refuseWatch, selects } from './src/selection';
export { type ExtensionService, type ServerConfig, serverConfig } from './src/server-config';
export { ServerModule } from './src/server.module';
export { TrustedProxies } from './src/trusted-proxies';
