accessLog: false
