# escape=`
FROM base
RUN echo a > /a && `
    echo b > /b
ENV DIR=C:\windows
