FROM nestor.local/node
COPY version /version
