FROM base
RUN echo a > /a \  
 && echo b > /b
